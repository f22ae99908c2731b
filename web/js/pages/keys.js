// keys: the settings page that lists, creates and deletes API keys.
// Not here: the other settings pages (pages/security, pages/display).

import { el, rows } from '../core/dom.js';
import { minute } from '../core/time.js';
import { call } from '../net/person.js';
import { t } from '../text/more.js';
import { openForm, textField } from '../views/form.js';
import { proofOf } from '../views/proof.js';
import { line, panel, remove, showOnce } from './panels.js';

/** @param {{ permissions: string[], addresses: string[], until: number | null }} key */
function keyText({ permissions, addresses, until }) {
  const rights = ['read', ...permissions].map((name) => t(`permission.${name}`)).join(', ');
  const end = until ? t('keys.expires', { time: minute(until) }) : '';
  return [permissions.length ? rights : t('keys.readOnly'), addresses.join(', '), end].filter(Boolean).join(' · ');
}

/**
 * Asks for a key's terms and creates it. A key is read-only unless the customer selects more.
 * @param {{ factor: boolean }} me @param {() => void} ondone
 */
function createKey(me, ondone) {
  const label = textField(t('form.label'), { autocomplete: 'off', maxlength: 40 });
  const addresses = textField(t('keys.addresses'), { autocomplete: 'off', placeholder: t('keys.anywhere') });
  // A text input would join the lines of a pasted list without a separator.
  addresses.input.addEventListener('paste', (event) => {
    const { input } = addresses;
    event.preventDefault();
    const pasted = (event.clipboardData?.getData('text') ?? '').replace(/[\r\n]+/g, ' ');
    input.setRangeText(pasted, input.selectionStart ?? 0, input.selectionEnd ?? 0, 'end');
  });
  const proof = proofOf(me, false);
  const boxes = ['read', 'trade', 'withdraw', 'transfer'].map((value) =>
    el('input', { type: 'checkbox', value, checked: value === 'read', disabled: value === 'read' }),
  );
  const choices = boxes.map((box) =>
    el(
      'label',
      {},
      box,
      el('span', {}, t(`permission.${box.value}`), el('small', {}, t(`permissionText.${box.value}`))),
    ),
  );
  openForm({
    title: t('keys.create'),
    text: t('keys.createText'),
    body: [el('fieldset', { class: 'rights' }, el('legend', { class: 'soft' }, t('keys.permissions')), ...choices)],
    fields: [label, addresses, ...proof.fields],
    yes: t('keys.create'),
    async send(intent) {
      const places = addresses.input.value
        .normalize('NFKC')
        .split(/[\s,;"'[\]\p{Cf}]+/u)
        .filter(Boolean);
      const terms = {
        label: label.input.value.trim(),
        permissions: boxes.filter((box) => box.checked && !box.disabled).map((box) => box.value),
        ...(places.length ? { addresses: places } : {}),
        ...proof.values(),
      };
      // A key whose secret was lost with its response appears in the list, so that the customer can delete it.
      const made = await call('POST', 'keys', terms, intent).finally(ondone);
      /** @type {[string, string][]} */
      const secrets = [
        [t('login.key'), made.apiKey],
        [t('login.secret'), made.secretKey],
      ];
      void showOnce(t('keys.create'), t('keys.once'), secrets, 'api-key.txt');
    },
    place(error) {
      if (error.code !== 'input') return proof.place(error);
      return { addresses, label }[error.field];
    },
  });
}

/** @param {() => void} reload */
export function keys(reload) {
  /** @type {any} */
  let me;
  const list = el('div', {});
  const none = el('p', { class: 'settings-line soft', hidden: true }, t('keys.none'));
  const create = el('button', { class: 'link', onclick: () => me && createKey(me, reload) }, t('keys.create'));

  /** @param {any} key */
  function row(key) {
    const onclick = () => remove(`keys/${key.apiKey}`, t('keys.deleteText')).then(reload);
    const button = el('button', { class: 'link danger', onclick }, t('form.delete'));
    return line(key.label || `${key.apiKey.slice(0, 8)}…`, keyText(key), button);
  }

  return {
    element: panel(t('keys.title'), create, none, list),
    /** @param {any} mine the response of `GET me` */
    async load(mine) {
      const found = (await call('GET', 'keys')).keys;
      me = mine;
      none.hidden = found.length > 0;
      rows(list, found, (/** @type {any} */ one) => one.apiKey, row);
    },
  };
}
