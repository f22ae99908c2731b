// store: one state, and what is painted when a part of it has changed.
//
// Whatever changes the state marks a topic. The views of the marked topics run once in the next animation frame.
// What streams bring gets ten frames a second at most: nobody reads more, and sixty would take half of a processor. A
// hidden tab has no frames and paints nothing.
// Not here: what the state holds.

import { calmly } from './time.js';

/** Milliseconds between two frames for what streams bring. */
const PACE = 100;

/**
 * @template State
 * @param {State} state
 */
export function createStore(state) {
  /** @type {Map<string, (() => void)[]>} */
  const views = new Map();
  /** @type {Set<string>} */
  const marked = new Set();
  /** @type {Map<string, (() => void)[]>} */
  const watchers = new Map();
  let isDue = false;

  function paint() {
    isDue = false;
    const due = new Set([...marked].flatMap((topic) => views.get(topic) ?? []));
    marked.clear();
    for (const view of due) {
      try {
        view();
      } catch (error) {
        // One view that fails must not stop the others.
        reportError(error);
      }
    }
  }

  /** @param {string[]} topics */
  function note(topics) {
    for (const topic of topics) {
      marked.add(topic);
      for (const act of watchers.get(topic) ?? []) act();
    }
  }

  function askForFrame() {
    if (isDue) return;
    isDue = true;
    requestAnimationFrame(paint);
  }
  const askCalmly = calmly(askForFrame, PACE);

  return {
    state,
    /** @param {...string} topics what has changed */
    mark(...topics) {
      note(topics);
      askForFrame();
    },
    /**
     * As `mark`, for what changes all the time. After a quiet moment it is painted at once, too, and any frame takes it
     * along, so that no two views differ.
     * @param {...string} topics
     */
    markStreamed(...topics) {
      note(topics);
      askCalmly();
    },
    /**
     * Runs `view` now, and whenever one of the topics has changed.
     * @param {string[]} topics
     * @param {() => void} view
     */
    on(topics, view) {
      for (const topic of topics) views.set(topic, [...(views.get(topic) ?? []), view]);
      view();
    },
    /**
     * Runs `act` at each change of a topic, in a hidden tab, too: for what must not be missed, and costs little.
     * @param {string} topic @param {() => void} act
     */
    watch(topic, act) {
      watchers.set(topic, [...(watchers.get(topic) ?? []), act]);
    },
  };
}
