// sumtree: verifies an account's Merkle paths against the published proof of liabilities.
//
// Invariant: it trusts nothing in its input. docs/reference/proof-format.md specifies the rules.
// Not here: fetching and showing the proof (pages/inclusion).

/** @typedef {{ asset: string, scale: number, root: string, depth: number, liabilities: string }} Tree */
/** @typedef {{ position: number, amount: string, salt: string, path: { hash: string, sum: string }[] }} Leaf */
/** @typedef {{ index: number, assets: Tree[] }} Summary */
/** @typedef {{ index: number, accountId: number, assets: { asset: string, leaves: Leaf[] }[] }} Proof */

const SUM_MAX = 2n ** 63n - 1n;

/** The proof does not verify. The message states why. */
export class Invalid extends Error {}

/** @param {unknown} condition @param {string} problem @returns {asserts condition} */
function demand(condition, problem) {
  if (!condition) throw new Invalid(problem);
}

/** @param {bigint} sum */
function bounded(sum) {
  demand(sum <= SUM_MAX, 'a sum overflows');
  return sum;
}

/**
 * Returns a decimal amount in the asset's smallest unit.
 * @param {string} text @param {number} scale
 */
function unitsOf(text, scale) {
  const found = /^(\d{1,20})(?:\.(\d{1,20}))?$/.exec(text);
  demand(found, 'an amount is negative or malformed');
  const fraction = found[2] ?? '';
  demand(/^0*$/.test(fraction.slice(scale)), 'an amount has too many decimal places');
  return bounded(BigInt(found[1] + fraction.slice(0, scale).padEnd(scale, '0')));
}

/** @param {number} value @param {number} below */
function whole(value, below = 2 ** 53) {
  demand(Number.isInteger(value) && value >= 0 && value < below, 'a number is out of range');
  return value;
}

/** @param {string} hex @param {number} count */
function bytes(hex, count) {
  demand(typeof hex === 'string' && hex.length === 2 * count && /^[0-9a-f]*$/i.test(hex), 'a hash is malformed');
  return Array.from({ length: count }, (_, i) => parseInt(hex.slice(2 * i, 2 * i + 2), 16));
}

/** @param {bigint | number} value */
const u64 = (value) => bytes(value.toString(16).padStart(16, '0'), 8);

/** @param {Iterable<number>} input */
const sha256 = async (input) => [...new Uint8Array(await crypto.subtle.digest('SHA-256', Uint8Array.from(input)))];

/**
 * Verifies one leaf and returns its amount.
 * @param {Leaf} leaf @param {Tree} tree @param {Proof} proof
 */
async function verifyLeaf(leaf, tree, proof) {
  const scale = whole(tree.scale, 9);
  demand(leaf.path.length === whole(tree.depth, 33), 'a path has the wrong length');
  let position = whole(leaf.position, 2 ** tree.depth);
  const amount = unitsOf(leaf.amount, scale);
  const asset = await sha256(new TextEncoder().encode(tree.asset));
  const owner = [...u64(whole(proof.index)), ...asset, ...u64(whole(proof.accountId))];
  let [hash, sum] = [await sha256([0, ...owner, ...bytes(leaf.salt, 16), ...u64(amount)]), amount];
  for (const sibling of leaf.path) {
    const siblingSum = unitsOf(sibling.sum, scale);
    const own = [...hash, ...u64(sum)];
    const other = [...bytes(sibling.hash, 32), ...u64(siblingSum)];
    hash = await sha256(position % 2 ? [1, ...other, ...own] : [1, ...own, ...other]);
    sum = bounded(sum + siblingSum);
    position = Math.floor(position / 2);
  }
  demand(hash.join() === bytes(tree.root, 32).join(), `a ${tree.asset} path does not lead to the published root`);
  demand(sum === unitsOf(tree.liabilities, scale), `the ${tree.asset} sums differ from the published total`);
  return amount;
}

/**
 * Returns the balances that the proof includes, in units of 10^-8.
 * @param {Summary} summary @param {Proof} proof
 * @returns {Promise<Map<string, bigint>>} rejected with `Invalid`
 */
export async function verify(summary, proof) {
  demand(summary.index === proof.index, 'the paths belong to another snapshot');
  const trees = new Map(summary.assets.map((tree) => [tree.asset, tree]));
  demand(trees.size === summary.assets.length, 'an asset is published twice');
  /** @type {Map<string, bigint>} */
  const balances = new Map();
  for (const { asset, leaves } of proof.assets) {
    const tree = trees.get(asset);
    demand(tree && !balances.has(asset), `${asset} is not published or is listed twice`);
    demand(leaves.length, `${asset} has no leaves`);
    demand(new Set(leaves.map((leaf) => leaf.position)).size === leaves.length, 'a leaf is counted twice');
    let total = 0n;
    for (const leaf of leaves) total += await verifyLeaf(leaf, tree, proof);
    balances.set(asset, total * 10n ** BigInt(8 - tree.scale));
  }
  return balances;
}
