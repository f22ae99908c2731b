// networks: the form field that chooses an asset and one of its networks.

import { desk } from '../text/operator-desk.js';
import { read } from './api.js';

/**
 * @typedef {{ asset: string, network: string, addressFormat: string, sharedAddress: string,
 *   deposits: boolean }} Network
 */

/**
 * Returns a field whose value is `ASSET NETWORK`, or `undefined` if no network matches.
 * @param {(network: Network) => boolean} matches
 */
export async function networkField(matches) {
  /** @type {Network[]} */
  const networks = (await read('networks')).networks.filter(matches);
  const options = Object.fromEntries(networks.map((it) => [`${it.asset} ${it.network}`, `${it.asset}, ${it.network}`]));
  return networks.length ? { name: 'network', label: desk.deposits.assetAndNetwork, options } : undefined;
}
