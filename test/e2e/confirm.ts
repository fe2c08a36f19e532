/** Confirms the console's dialogs, and waits until it accepts keys again. */

import { pattern, READY_FOR_YES } from '../helpers/screen-text.ts';
import type { Session } from './driver.ts';

/** Presses Ctrl-Y as soon as the confirmation offers it. */
export const confirmDialog = async (session: Session): Promise<void> => {
  await session.until(pattern`${READY_FOR_YES}`);
  await session.press('ctrl-y');
};

/** Types the name that the confirmation asks for, once the nodes have been checked, and confirms. */
export const confirmByName = async (session: Session, name: string): Promise<void> => {
  await session.until(new RegExp(`Type "${name}" to continue.*after the name`, 'su'));
  await session.press(name);
  await confirmDialog(session);
};

/**
 * Waits until the console accepts keys again. After a child program ends by itself, the console ignores typing until
 * there is a pause.
 */
export const untilKeysAccepted = (session: Session): Promise<string> =>
  session.until((text) => !text.includes('Keys are ignored'));
