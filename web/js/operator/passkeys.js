// passkeys: the list of the operator's own passkeys.
// Not here: using a passkey (api), the browser's WebAuthn calls (core/passkey).

import { create, worksHere } from '../core/passkey.js';
import { words } from '../text/operator.js';
import { Refused, read, write } from './api.js';
import { confirm } from './forms.js';
import { list } from './list.js';
import { action, button, untrusted, when } from './parts.js';

const w = words.passkeys;

/** @typedef {{ number: number, name: string, site: string, added: number, used: number }} Passkey */

/** @type {import('./forms.js').Spec} */
const PASSWORD = { name: 'password', label: w.password, kind: 'password' };

function add() {
  /** @type {any} */
  let options;
  confirm({
    title: w.add,
    text: w.text,
    fields: [{ name: 'name', label: w.name }, PASSWORD],
    yes: w.add,
    async change({ name, password }) {
      // Starting consumes the code, so a second try reuses the challenge.
      options ??= await write('passkeys/start', { password });
      const { fields, problem } = await create(options);
      if (problem) throw new Refused(400, w.problems[problem]);
      options = undefined;
      return write('passkeys', { name, ...fields });
    },
  });
}

/** @param {Passkey} one */
const remove = ({ number, name }) =>
  confirm({
    title: `${w.remove}: ${name}`,
    text: w.text,
    fields: [PASSWORD],
    yes: w.remove,
    isBad: true,
    change: (values) => write(`passkeys/${number}/remove`, values),
  });

export function passkeys() {
  const tools = button(w.add, add);
  return list({
    title: w.title,
    name: 'passkeys',
    columns: w.columns,
    none: w.none,
    tools,
    async load() {
      const { site, passkeys } = await read('passkeys');
      tools.hidden = !worksHere(site);
      const note = tools.hidden ? w.otherSite(site) : '';
      return { items: /** @type {Passkey[]} */ (passkeys), note };
    },
    cells: (one) => [
      untrusted(one.name),
      one.site,
      when(one.added),
      one.used ? when(one.used) : words.none,
      action(w.remove, () => remove(one), true),
    ],
  });
}
