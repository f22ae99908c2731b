// arrows: imports go one way, views -> market -> net -> core; words stand in one file; markup is never read.

import assert from 'node:assert/strict';
import { readFileSync, readdirSync } from 'node:fs';
import path from 'node:path';
import test from 'node:test';

const SITE = path.resolve(import.meta.dirname ?? path.dirname(new URL(import.meta.url).pathname), '../../../web');
const files = readdirSync(SITE, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.js'));

/** What each folder may import besides itself. @type {Record<string, string[]>} */
const ALLOWED = {
  core: [],
  text: ['core'],
  net: ['core'],
  market: ['core', 'net'],
  views: ['core', 'net', 'market', 'text'],
  pages: ['core', 'net', 'market', 'text', 'views'],
  operator: ['core', 'net', 'text'],
};

test('imports go one way', () => {
  assert.ok(files.length > 20);
  for (const name of files.filter((one) => one.startsWith('js/') && one !== 'js/main.js')) {
    const folder = name.split('/')[1];
    const source = readFileSync(path.join(SITE, name), 'utf8');
    for (const [, target] of source.matchAll(/^(?:import|export)[^'"]*from '([^']+)'/gms)) {
      const other = path.relative(SITE, path.resolve(SITE, path.dirname(name), target)).split('/')[1];
      assert.ok(other === folder || ALLOWED[folder]?.includes(other), `${name} imports ${target}`);
    }
  }
});

test('no module imports itself through others, even lazily', () => {
  const checked = new Set();
  /** @param {string} name @param {string[]} importers */
  function visit(name, importers) {
    assert.ok(!importers.includes(name), [...importers, name].join(' -> '));
    if (checked.has(name) || !files.includes(name)) return;
    const code = readFileSync(path.join(SITE, name), 'utf8').replace(/\/\*\*.*?\*\//gs, '');
    for (const [, target] of code.matchAll(/(?:from |import[( ])'(\.[^']+)'/g)) {
      visit(path.join(path.dirname(name), target), [...importers, name]);
    }
    checked.add(name);
  }
  for (const name of files) visit(name, []);
});

test('no text becomes markup, and no file is too long', () => {
  for (const name of files) {
    const source = readFileSync(path.join(SITE, name), 'utf8');
    assert.doesNotMatch(source, /innerHTML|outerHTML|insertAdjacentHTML|document\.write|\beval\(/, name);
    assert.match(source, /^\/\/ [\w.-]+: /, `${name} says what it is`);
    // A table of words is as long as it is.
    const most = name.startsWith('js/text/') ? 600 : 300;
    assert.ok(source.split('\n').length <= most, `${name} has more than ${most} lines`);
    for (const line of source.split('\n')) assert.ok(line.length <= 120, `${name}: ${line}`);
  }
});

test('the console names only privileges that exist', () => {
  const known = readFileSync(path.join(SITE, '../Sources/Schema/Users/Privilege.swift'), 'utf8');
  const source = files.map((name) => (name.includes('operator') ? readFileSync(path.join(SITE, name), 'utf8') : ''));
  const verbs =
    'approve|cancel|clear|close|configure|dismiss|end|halt|hold|invite|limit|lock|manage|open|send|set|view';
  const named = [...source.join().matchAll(new RegExp(`'((?:${verbs})[A-Z]\\w+)'`, 'g'))].map((one) => one[1]);
  assert.ok(named.length > 20);
  assert.deepEqual(
    named.filter((name) => !new RegExp(`case [\\w, ]*\\b${name}\\b`).test(known)),
    [],
  );
});
