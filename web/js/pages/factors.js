// factors: the panel with the second factors: passkeys, the authenticator app and the recovery codes.
// Not here: the password (pages/credentials), the browser's WebAuthn calls (core/passkey).

import { el, say } from '../core/dom.js';
import { create, worksHere } from '../core/passkey.js';
import { qr } from '../core/shape.js';
import { minute } from '../core/time.js';
import { store } from '../market/state.js';
import { call } from '../net/person.js';
import { Refused } from '../net/request.js';
import { t } from '../text/more.js';
import { FormError, openForm, textField } from '../views/form.js';
import { note } from '../views/messages.js';
import { codeField, proofOf } from '../views/proof.js';
import { copyButton } from './copy.js';
import { deviceName, line, panel, showCodes } from './panels.js';

/** @typedef {{ number: number, name: string, site: string, added: number, used: number }} Passkey */

/** @param {() => void} onchange something has changed */
export function factors(onchange) {
  /** @type {any} */
  let me = {};
  const advice = el('p', { class: 'settings-line soft', hidden: true }, t('security.factorOff'));
  const [about, appState, left, list] = [el('span'), el('span'), el('span'), el('div', { class: 'passkeys' })];
  const add = el('button', { class: 'link', onclick: addPasskey }, t('passkey.add'));
  const app = el('button', { class: 'link', onclick: () => (hasApp() ? removeApp() : addApp()) });
  const passkeys = line(t('passkey.title'), about, add);
  const codes = line(
    t('security.recoveryCodes'),
    left,
    el('button', { class: 'link', onclick: newCodes }, t('security.newCodes')),
  );
  const element = panel(
    t('security.factor'),
    undefined,
    advice,
    passkeys,
    list,
    line(t('security.app'), appState, app),
    codes,
  );

  const hasApp = () => me.authenticator ?? me.factor;
  const holdText = () => t(me.factor ? 'security.holdText' : 'security.firstHoldText');
  const removalText = () =>
    `${Number(hasApp()) + (me.passkeys ?? 0) > 1 ? '' : t('security.lastFactor')} ${holdText()}`;

  /**
   * Opens a form that asks for the password and a second factor.
   * @param {{ title: string, text?: string, yes: string, fields?: import('../views/form.js').Field[] }} plan
   * @param {(proof: object) => Promise<unknown>} send
   */
  function confirm({ fields = [], ...plan }, send) {
    const proof = proofOf(me);
    openForm({ ...plan, fields: [...fields, ...proof.fields], send: () => send(proof.values()), place: proof.place });
  }

  function addPasskey() {
    const name = textField(t('passkey.name'), {
      required: true,
      maxlength: 20,
      value: deviceName(navigator.userAgent),
    });
    /** @type {any} */
    let options;
    const title = t('passkey.add');
    confirm({ title, text: holdText(), fields: [name], yes: title }, async (proof) => {
      // Starting consumes the code, so a second try reuses the challenge.
      options ??= await call('POST', 'passkeys/start', proof);
      const { fields, problem } = await create(options);
      if (problem) throw new FormError(t(problem === 'cancelled' ? 'passkey.notCreated' : `passkeyProblem.${problem}`));
      options = undefined;
      const { recoveryCodes } = await call('POST', 'passkeys', { name: name.input.value, ...fields });
      note('good', t('passkey.added'));
      if (recoveryCodes) void showCodes(recoveryCodes);
      onchange();
    });
  }

  /** @param {Passkey} one */
  function passkeyLine({ number, name, site, added, used }) {
    const onclick = () =>
      confirm({ title: t('passkey.removeTitle', { name }), text: removalText(), yes: t('passkey.remove') }, (proof) =>
        call('DELETE', `passkeys/${number}`, proof).then(onchange),
      );
    const facts = [
      t('passkey.addedOn', { time: minute(added) }),
      used && t('passkey.usedOn', { time: minute(used) }),
      site !== store.state.venue.passkeySite && t('passkey.oldSite', { site }),
    ];
    const button = el('button', { class: 'link danger', onclick }, t('passkey.remove'));
    return line(el('bdi', {}, name), facts.filter(Boolean).join(' · '), button);
  }

  function addApp() {
    const text = `${t('security.appText')} ${holdText()}`;
    confirm({ title: t('security.app'), text, yes: t('security.enable') }, (proof) =>
      call('POST', 'factor', proof).then(confirmApp),
    );
  }

  /** @param {{ secret: string, qr: string[], setup: string }} made */
  function confirmApp({ secret, qr: rows, setup }) {
    const code = codeField();
    code.element.hidden = false;
    openForm({
      title: t('security.scan'),
      body: [
        qr(rows, t('security.qr')),
        el(
          'p',
          { class: 'soft security-key' },
          secret,
          ' ',
          copyButton(() => secret),
        ),
      ],
      fields: [code],
      yes: t('security.enable'),
      async send() {
        try {
          const { recoveryCodes } = await call('POST', 'factor/confirm', { setup, code: code.input.value.trim() });
          void showCodes(recoveryCodes).then(onchange);
        } catch (error) {
          if (!(error instanceof Refused && error.code === 'wrong')) throw error;
          // The API's message also blames the name and the password.
          code.fault(t('security.wrongCode'));
          return false;
        }
      },
      place: () => code,
    });
  }

  function removeApp() {
    confirm({ title: t('security.app'), text: removalText(), yes: t('security.disable') }, (proof) =>
      call('DELETE', 'factor', proof).then(onchange),
    );
  }

  function newCodes() {
    confirm({ title: t('security.recoveryCodes'), yes: t('security.newCodes') }, async (proof) => {
      void showCodes((await call('POST', 'factor/codes', proof)).recoveryCodes).then(onchange);
    });
  }

  function paintSite() {
    const site = store.state.venue.passkeySite;
    passkeys.hidden = !site && !me.passkeys;
    add.hidden = !site || !worksHere(site);
    say(about, site && add.hidden ? t('passkey.otherSite', { site }) : t('passkey.about'));
  }
  store.on(['venue'], paintSite);

  return {
    element,
    /** @param {any} mine the response of `GET me` @param {Passkey[]} own */
    set(mine, own) {
      me = mine;
      advice.hidden = me.factor;
      codes.hidden = !me.factor;
      say(appState, t(hasApp() ? 'security.appOn' : 'security.appOff'));
      say(app, t(hasApp() ? 'security.disable' : 'security.enable'));
      say(left, t('security.codesLeft', { count: me.codesLeft }));
      list.replaceChildren(...own.map(passkeyLine));
      paintSite();
    },
  };
}
