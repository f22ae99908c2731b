// more: the same as text/text, for modules that are loaded on demand.
//
// The node replaces this module with one that also adds the remaining messages (Server/Web/PageMessages).

export * from './text.js';
