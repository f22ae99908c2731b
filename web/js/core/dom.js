// dom: makes elements and changes what differs. All text stays text: nothing here reads markup.
// Not here: what is shown.

/** @typedef {Node | string | null | undefined | false} Child */

/**
 * Makes an element. Properties are set as attributes, but for `class`, listeners (`onclick`) and booleans.
 * @template {keyof HTMLElementTagNameMap} Name
 * @param {Name} name
 * @param {Record<string, unknown>} [properties]
 * @param {...Child} children
 * @returns {HTMLElementTagNameMap[Name]}
 */
export function el(name, properties = {}, ...children) {
  const element = document.createElement(name);
  for (const [key, value] of Object.entries(properties)) {
    if (key.startsWith('on')) element.addEventListener(key.slice(2), /** @type {EventListener} */ (value));
    else if (typeof value === 'boolean') element.toggleAttribute(key, value);
    else if (value !== undefined && value !== null) element.setAttribute(key, String(value));
  }
  element.append(.../** @type {(Node | string)[]} */ (children.filter(Boolean)));
  return element;
}

/**
 * Sets the text of an element where it differs.
 * @param {Element} element
 * @param {string} text
 */
export function say(element, text) {
  const first = element.firstChild;
  if (first instanceof Text && !first.nextSibling) {
    if (first.data !== text) first.data = text;
  } else {
    element.textContent = text;
  }
}

/**
 * Gives an element one of several classes.
 * @param {Element} element
 * @param {Record<string, boolean>} classes
 */
export function mood(element, classes) {
  for (const [name, isOn] of Object.entries(classes)) element.classList.toggle(name, isOn);
}

/**
 * Keeps one row for each key, in this order; rows stay the same elements, so that focus and selection last.
 * @template Item
 * @param {Element} parent
 * @param {Item[]} items
 * @param {(item: Item) => string} key
 * @param {(item: Item) => Element & { update?: (item: Item) => void }} make
 */
export function rows(parent, items, key, make) {
  /** @type {Map<string, Element & { update?: (item: Item) => void }>} */
  const old = new Map([...parent.children].map((row) => [row.getAttribute('data-key') ?? '', row]));
  let place = parent.firstElementChild;
  for (const item of items) {
    const name = key(item);
    let row = old.get(name);
    old.delete(name);
    if (!row) {
      row = make(item);
      row.setAttribute('data-key', name);
    }
    row.update?.(item);
    if (row === place) place = place.nextElementSibling;
    else parent.insertBefore(row, place);
  }
  for (const row of old.values()) row.remove();
}

/**
 * The colour of a token as the browser draws it, for what is drawn without CSS.
 * @param {string} token such as `--buy`
 */
export function colour(token) {
  const probe = el('i', { hidden: true });
  probe.style.color = `var(${token})`;
  document.body.append(probe);
  const found = getComputedStyle(probe).color;
  probe.remove();
  return found;
}
