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
 * Hands a table to the browser as a file.
 * @param {string} name @param {string[][]} rows
 */
export const download = (name, rows) => save(name, csv(rows));

/**
 * Hands a text to the browser as a file that spreadsheets open.
 * @param {string} name @param {string} text
 */
export function save(name, text) {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(new Blob(['\ufeff', text], { type: 'text/csv' }));
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 10_000);
}
