// asset: the name and the icon of an asset.
// Not here: the operator's branding itself, which the node reads.

import { el } from '../core/dom.js';
import { store } from '../market/state.js';

const { state } = store;

/**
 * The name and the hue of well-known assets, for an exchange that sets none.
 * @type {Record<string, [string, number]>}
 */
const KNOWN = {
  ADA: ['Cardano', 220],
  BCH: ['Bitcoin Cash', 140],
  BTC: ['Bitcoin', 28],
  DOGE: ['Dogecoin', 45],
  DOT: ['Polkadot', 330],
  ETH: ['Ether', 240],
  LINK: ['Chainlink', 225],
  LTC: ['Litecoin', 210],
  SOL: ['Solana', 275],
  TRX: ['TRON', 355],
  USDC: ['USD Coin', 212],
  USDT: ['Tether', 162],
  XRP: ['XRP', 195],
};

/** @param {string} asset @returns {string} empty if the asset has no name */
export const assetName = (asset) => state.about.assetNames?.[asset] ?? KNOWN[asset]?.[0] ?? '';

/**
 * Returns the operator's icon for the asset, or else a coloured disc with its initial.
 * @param {string} asset
 */
export function assetIcon(asset) {
  const file = state.about.assetIcons?.[asset];
  if (file) return el('img', { class: 'coin', alt: '', src: new URL(`../../${file}`, import.meta.url) });
  const disc = el('i', { class: 'coin', 'aria-hidden': 'true', 'data-initial': asset[0] });
  return tinted(disc, asset);
}

/**
 * Gives an element the asset's hue, as `--hue`.
 * @template {HTMLElement} Target
 * @param {Target} element @param {string} asset
 */
export function tinted(element, asset) {
  const hue = KNOWN[asset]?.[1] ?? [...asset].reduce((sum, letter) => (sum * 31 + letter.charCodeAt(0)) % 360, 0);
  element.style.setProperty('--hue', String(hue));
  return element;
}

/**
 * Returns an asset's icon, with a title and the asset's name beside it.
 * @param {string} asset @param {...import('../core/dom.js').Child} title
 */
export const assetLabel = (asset, ...title) =>
  el('span', { class: 'asset' }, assetIcon(asset), el('span', {}, ...title, el('small', {}, assetName(asset))));
