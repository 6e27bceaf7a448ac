/**
 * The report's only script. It sorts the tables of steps and regions, and lets a click anywhere in a row open the row.
 * It adds its own buttons, so that a browser that blocks scripts shows no control without an effect.
 */
const source = `
for (const box of document.querySelectorAll('.rows')) {
  const table = box.firstElementChild;
  const bodies = [...table.tBodies];
  const headings = [...table.tHead.rows[0].cells];
  const button = (label, onclick) => Object.assign(document.createElement('button'), { textContent: label, onclick });
  const sortBy = (heading) => {
    const next = { descending: 'ascending', ascending: null, none: 'descending' }[heading.getAttribute('aria-sort') ?? 'none'];
    const order = heading.cellIndex === 0 ? null : next;
    const sign = order === 'ascending' ? 1 : -1;
    const value = (body) => sign * (body.rows[0].cells[heading.cellIndex].dataset.value ?? sign * Infinity);
    const compare = (a, b) => a.dataset.rank - b.dataset.rank || value(a) - value(b) || 0;
    for (const each of headings) each.removeAttribute('aria-sort');
    if (order) heading.setAttribute('aria-sort', order);
    box.classList.toggle('sorted', order !== null);
    table.append(...(order ? [...bodies].sort(compare) : bodies));
  };
  for (const { rows: [row] } of bodies) {
    row.onclick = ({ target }) => {
      if (!target.closest('summary') && getSelection().isCollapsed) row.querySelector('summary')?.click();
    };
  }
  if (bodies.length === 1) continue;
  for (const heading of headings.filter((each) => each.cellIndex === 0 || each.matches('.n')))
    heading.replaceChildren(button(heading.textContent, () => sortBy(heading)));
  let opens = false;
  const openAll = button('Open all', () => {
    opens = !opens;
    for (const each of table.querySelectorAll(opens ? 'details' : 'tbody:has(.more) details')) each.open = opens;
    openAll.textContent = opens ? 'Close all' : 'Open all';
  });
  box.before(openAll);
}
`;

/** The page's policy lets only a script with this hash run. A test computes it, and shows the new one after a change. */
export const script = { source, hash: 'sha256-QZD0qItUXw6c4LWJcoNuYWOk/nXfBQIaK2AO6CdqTcg=' } as const;
