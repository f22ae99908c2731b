// messages: the texts of the page's language, by key.
//
// The node replaces this module with the part of web/messages that the trade page needs (Server/Web/PageMessages).

/** @type {Record<string, string>} */
const messages = {};
export default messages;
