/** Tests the key `!` with the built program in a pseudo-terminal, which reaches the demo cluster over real ssh. */

import { it } from 'vitest';
import { paletteKeys } from '../helpers/keys.ts';
import { confirmDialog } from './confirm.ts';
import { openTestConsole, startTestCluster } from './test-resources.ts';

it('an endless command shows its output, is found again in the events view, and ends with :cancel', async () => {
  const session = await openTestConsole(await startTestCluster());
  await session.press('2');
  await session.until(/(?:ssh up.*){3}/su);
  await session.press('1', '!', 'journalctl -u chainfire -f', 'enter');
  await session.until(/only reads/u);
  await confirmDialog(session);
  await session.until(/node03 \(1\): running.*chainfire/su);
  await session.press('esc');
  await session.press('4', 'g', 'enter');
  await session.until(/node03 \(1\): running/u);
  await session.press(...paletteKeys('cancel'));
  await session.until(/SIGTERM to the command/u);
  await confirmDialog(session);
  await session.until(/node01 \(1\): exit 143 after SIGTERM/u);
});
