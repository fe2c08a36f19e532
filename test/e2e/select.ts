/** Finds a row of the tree as an operator does. */

import { pattern, restartTitle } from '../helpers/screen-text.ts';
import type { Session } from './driver.ts';

/** The name under the cursor. Clocks and latencies are left out, because they change without a move. */
export const underCursor = (text: string): string => /❯\W*([\w-]+)/u.exec(text)?.[1] ?? '';

/** Puts the cursor on a service's row for a node, with the tree filtered to that service. */
export const selectInstance = async (session: Session, service: string, node: string): Promise<void> => {
  await session.press('/', service, 'enter', 'g', 'right');
  await session.until(new RegExp(`▾ ${service}`));
  for (let press = 0; press < 12 && underCursor(session.text()) !== node; press += 1) {
    const before = underCursor(session.text());
    await session.press('down');
    await session.until((text) => underCursor(text) !== before);
  }
};

/** Opens the dialog for the restart of one instance. */
export const openRestartDialog = async (session: Session, service: string, node: string): Promise<string> => {
  await selectInstance(session, service, node);
  await session.press('r');
  return session.until(pattern`${restartTitle(service, node)}`);
};
