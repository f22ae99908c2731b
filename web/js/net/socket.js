// socket: one WebSocket to the exchange that is always there: when its node dies or stands still, another takes over.
//
// A browser cannot ping. After a second without a message the socket is asked something; without an answer in time it
// is given up, and the next one opened.
// Not here: what is said on it.

const QUIET = 1000;
const PATIENCE = 600;
const PAUSES = [0, 30, 80, 160, 320, 640, 1280, 2500, 5000];

/** @typedef {'connecting' | 'live' | 'away' | 'lost'} Link */

/**
 * @param {object} plan
 * @param {() => string} plan.path what is opened: it may change between two sockets
 * @param {(number: number) => string} plan.question any message that every node answers
 * @param {(message: any) => void} plan.receive
 * @param {() => void} [plan.greet] a new socket is open
 * @param {(link: Link) => void} [plan.tell]
 */
export function keepSocket({ path, question, receive, greet, tell }) {
  /** @type {WebSocket | undefined} */
  let socket;
  let failures = 0;
  let heard = 0;
  let asked = 0;
  let number = 0;
  let isClosed = false;
  let lostSince = 0;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let next;

  function open() {
    const fresh = new WebSocket(path());
    socket = fresh;
    heard = 0;
    asked = Date.now();
    fresh.onopen = () => {
      if (socket !== fresh) return;
      asked = Date.now();
      fresh.send(question(++number));
      greet?.();
    };
    fresh.onmessage = ({ data }) => {
      if (socket !== fresh) return;
      heard = Date.now();
      asked = 0;
      if (failures || lostSince || !isLive) {
        failures = lostSince = 0;
        isLive = true;
        tell?.('live');
      }
      receive(JSON.parse(data));
    };
    fresh.onclose = () => socket === fresh && replace();
  }
  let isLive = false;

  function replace() {
    const old = socket;
    socket = undefined;
    old?.close();
    if (isClosed) return;
    lostSince ||= Date.now();
    isLive = false;
    tell?.(Date.now() - lostSince > 3000 ? 'lost' : 'away');
    const pause = PAUSES[Math.min(failures, PAUSES.length - 1)] * (0.6 + 0.8 * Math.random());
    failures += 1;
    clearTimeout(next);
    next = setTimeout(open, pause);
  }

  const watch = setInterval(() => {
    if (!socket) return;
    const time = Date.now();
    if (asked) {
      // Where several in a row were too slow it is the line, not a node.
      const patience = PATIENCE * Math.min(5, Math.max(1, failures - 1));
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
    close() {
      isClosed = true;
      clearInterval(watch);
      clearTimeout(next);
      socket?.close();
    },
  };
}

/**
 * An address of this host for WebSockets.
 * @param {string} path
 */
export const socketURL = (path) => `${location.protocol === 'https:' ? 'wss' : 'ws'}://${location.host}${path}`;
