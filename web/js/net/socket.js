// socket: one WebSocket to the exchange that is always there: when its node dies, freezes or loses its leader, another
// takes over. It also knows whether the data that follows it is current.
//
// A browser cannot ping. After a second without a message the socket is asked something; without an answer in time it
// is given up, and the next one opened.
// Not here: what is said on it.

import { wake } from './cluster.js';

const QUIET = 1000;
const PATIENCE = 600;
const PAUSES = [0, 30, 80, 160, 320, 640, 1280, 2500, 5000];
/** The milliseconds after which data that is not current is shown as old, and a missing connection as lost. */
const [OLD, LOST] = [2500, 3000];
/** The milliseconds that a socket must last before the next one is opened without a pause again. */
const STABLE = 3000;

/** @typedef {'connecting' | 'live' | 'away' | 'lost'} Link */

/**
 * @param {object} plan
 * @param {() => string} plan.path what is opened, with a query: it may change between two sockets
 * @param {(number: number) => string} plan.question any message that every node answers
 * @param {(message: any) => void} plan.receive
 * @param {() => void} plan.greet a new socket is open. Its data is not current until `loading` says so.
 * @param {(link: Link, isOld: boolean) => void} plan.tell
 */
export function keepSocket({ path, question, receive, greet, tell }) {
  /** @type {WebSocket | undefined} */
  let socket;
  let failures = 0;
  /** When the socket received its first message, and its latest. */
  let [began, heard] = [0, 0];
  let asked = 0;
  let number = 0;
  let isClosed = false;
  let isLoaded = false;
  /** Since when the data has not been current; 0 while it is. */
  let behindSince = Date.now();
  /** @type {Link} */
  let link = 'connecting';
  let told = '';
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let next;

  function report() {
    behindSince = heard && isLoaded ? 0 : behindSince || Date.now();
    const age = behindSince && Date.now() - behindSince;
    if (!behindSince) link = 'live';
    else if (!heard && failures) link = age > LOST ? 'lost' : 'away';
    // A short load on a working socket is not worth a change of the status.
    else if (link !== 'connecting' && age > OLD) link = 'away';
    if (isClosed || told === link + (age > OLD)) return;
    told = link + (age > OLD);
    tell(link, age > OLD);
  }

  function open() {
    const scheme = location.protocol === 'https:' ? 'wss' : 'ws';
    // A node without a leader would keep responding, with data that no longer changes.
    const fresh = new WebSocket(`${scheme}://${location.host}${path()}&requireLeader=true`);
    socket = fresh;
    asked = Date.now();
    fresh.onopen = () => {
      if (socket !== fresh) return;
      asked = Date.now();
      fresh.send(question(++number));
      greet();
      wake();
    };
    fresh.onmessage = ({ data }) => {
      if (socket !== fresh) return;
      heard = Date.now();
      asked = 0;
      if (!began) {
        began = heard;
        report();
      }
      receive(JSON.parse(data));
    };
    fresh.onclose = () => socket === fresh && replace();
  }

  function replace() {
    const old = socket;
    socket = undefined;
    old?.close();
    if (isClosed) return;
    if (heard - began > STABLE) failures = 0;
    const pause = PAUSES[Math.min(failures, PAUSES.length - 1)] * (0.6 + 0.8 * Math.random());
    failures += 1;
    began = heard = 0;
    isLoaded = false;
    report();
    clearTimeout(next);
    next = setTimeout(open, pause);
  }

  const watch = setInterval(() => {
    report();
    if (!socket) return;
    const time = Date.now();
    if (asked) {
      // Where several in a row were too slow it is the line, not a node.
      const patience = PATIENCE * Math.min(5, Math.max(1, heard - began > STABLE ? 1 : failures - 1));
      // A tab that slept was not listening: it asks once more before it gives a socket up.
      if (time - looked > 2 * QUIET) asked = time;
      // As of the look before: a page that was busy reads first what came meanwhile.
      else if (looked - asked > patience) replace();
    } else if (time - heard > QUIET && socket.readyState === WebSocket.OPEN) {
      asked = time;
      socket.send(question(++number));
    }
    looked = time;
  }, 100);
  let looked = Date.now();

  open();
  return {
    /**
     * Sends a message if there is a socket; who greets a new one says again what has to be said.
     * @param {object} message
     */
    send(message) {
      if (socket?.readyState === WebSocket.OPEN) socket.send(JSON.stringify(message));
    },
    /**
     * Marks the data as not current.
     * @returns {(() => void) | undefined} marks it as current, unless the socket was replaced meanwhile; `undefined`
     *   while no socket is open, because the next one needs a new load anyway
     */
    loading() {
      const own = socket;
      isLoaded = false;
      if (own?.readyState !== WebSocket.OPEN) return undefined;
      return () => {
        isLoaded ||= own === socket;
        report();
      };
    },
    close() {
      isClosed = true;
      clearInterval(watch);
      clearTimeout(next);
      socket?.close();
    },
  };
}
