// csv: tables as files. A text that a spreadsheet would take for a formula stays a text.
// Not here: which columns there are.

/** @param {string} value */
function cell(value) {
  const safe = /^[=+\-@\t\r]/.test(value) && !/^-?\d*\.?\d+$/.test(value) ? `'${value}` : value;
  return /[",\n\r]/.test(safe) ? `"${safe.replaceAll('"', '""')}"` : safe;
}

/** @param {string[][]} rows */
export const csv = (rows) => rows.map((row) => row.map(cell).join(',')).join('\r\n') + '\r\n';

/**
 * The rows of a table, as the exchange writes them.
 * @param {string} text @returns {string[][]}
 */
export function parsed(text) {
  /** @type {string[][]} */
  const rows = [];
  let row = [''];
  for (const [, quoted, plain, end] of text.matchAll(/"((?:[^"]|"")*)"|([^",\r\n]+)|(,|\r?\n)/g)) {
    if (quoted !== undefined) row[row.length - 1] += quoted.replaceAll('""', '"');
    else if (plain !== undefined) row[row.length - 1] += plain;
    else if (end === ',') row.push('');
    else {
      rows.push(row);
      row = [''];
    }
  }
  return rows;
}

/**
 * Reads all pages of a table, and keeps the first one's header.
 * @param {string} first the query of the first page
 * @param {(query: string) => Promise<{ body: string, headers: Headers }>} read
 */
export async function joinedPages(first, read) {
  let table = '';
  for (let query = first; query; ) {
    const { body, headers } = await read(query);
    table += table ? body.slice(body.indexOf('\n') + 1) : body;
    query = headers.get('X-Castle-Next') ?? '';
  }
  return table;
}

/**
 * Hands a table to the browser as a file.
 * @param {string} name @param {string[][]} rows
 */
export const download = (name, rows) => save(name, csv(rows));

/**
 * Hands a text to the browser as a file that spreadsheets open.
 * @param {string} name @param {string} text
 */
export const save = (name, text) => saveFile(name, `\ufeff${text}`, 'text/csv');

/**
 * Hands a text to the browser as a file.
 * @param {string} name @param {string} text
 */
export function saveFile(name, text, type = 'text/plain') {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(new Blob([text], { type }));
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 10_000);
}
