// messages: the message files have every key that the code uses, and no other.

import assert from 'node:assert/strict';
import { readFileSync, readdirSync } from 'node:fs';
import path from 'node:path';
import test from 'node:test';

const ROOT = path.resolve(path.dirname(new URL(import.meta.url).pathname), '../../..');
const read = (name) => readFileSync(path.join(ROOT, name), 'utf8');
const sources = (folder, ending) =>
  new Map(
    readdirSync(path.join(ROOT, folder), { recursive: true, encoding: 'utf8' })
      .filter((name) => name.endsWith(ending) && !name.includes('operator'))
      .map((name) => [name, read(`${folder}/${name}`)]),
  );
const scripts = sources('web/js', '.js');
const [page, server] = [scripts, sources('Sources', '.swift')].map((files) => [...files.values()].join('\n'));
const mail = [...sources('Sources/Gateway/Mail', '.swift').values()].join('\n');
const english = JSON.parse(read('web/messages/en.json'));
const keys = Object.keys(english);
const sections = new Set(keys.map((key) => key.split('.')[0]));
const found = (text, pattern) => [...text.matchAll(pattern)].map((match) => match[1]);
const named = new Set([
  ...found(page, /\bt\('([^']+)'/g),
  ...found(page, /'([a-z]\w*\.(?!json)[\w.]+)'/g).filter((key) => sections.has(key.split('.')[0])),
  ...found(mail, /(?<![aA]ction(?::| =) )"(mail\.[\w.]+)"/g),
]);

test('every key in the code has a message', () => {
  assert.ok(named.size > 400);
  // Plural forms and the parts of an email extend their key.
  const isKnown = (key) => keys.some((one) => one === key || one.startsWith(`${key}.`));
  // The activity list names audit actions, which look like keys.
  const isAction = (key) => keys.some((one) => one.startsWith(`activity.${key}`));
  assert.deepEqual(
    [...named].filter((key) => !isKnown(key) && !isAction(key)),
    [],
  );
});

test('every message is used', () => {
  const prefixes = found(page, /`(\w+)\.\$\{/g);
  const words = new Set((page + server).match(/\w+/g));
  function isUsed(key) {
    const [section, ...rest] = key.split('.');
    if (named.has(key) || named.has(key.replace(/\.\w+$/, ''))) return true;
    // The nodes send these keys. ErrorIdentityTests compares them with the message files.
    if (section === 'error' || section === 'rejected') return true;
    return prefixes.includes(section) && rest.every((part) => words.has(part));
  }
  assert.deepEqual(
    keys.filter((key) => !isUsed(key)),
    [],
  );
});

test('each translation has the same keys and values as English', () => {
  const values = (text) => [...new Set(text.match(/\{\w+\}/g))].sort();
  for (const language of ['de', 'es']) {
    const translated = JSON.parse(read(`web/messages/${language}.json`));
    assert.deepEqual(Object.keys(translated).sort(), [...keys].sort());
    for (const key of keys) assert.deepEqual(values(translated[key]), values(english[key]), `${language} ${key}`);
  }
});

test('only the modules that are loaded on demand import the remaining messages', () => {
  const first = new Set(['main.js']);
  for (const name of first) {
    for (const target of found(scripts.get(name), /^(?:import|export)[^'"]*from '([^']+)'/gms)) {
      first.add(path.join(path.dirname(name), target));
    }
  }
  assert.ok(first.size > 30 && !first.has('text/more.js'));
  for (const [name, source] of scripts) {
    if (!first.has(name) && !name.startsWith('text/')) assert.doesNotMatch(source, /text\/text\.js/, name);
  }
});
