/** Tests a node whose shell cannot create processes, with a real sshd and a real limit. */
import { expect, it, onTestFinished } from 'vitest';
import { systemClock } from '../../../../src/lib/clock.ts';
import { blindSpotsInResult } from '../../../../src/observe/collect/blind-spots.ts';
import { takeSnapshot } from '../../../../src/observe/systemd/snapshot.ts';
import { openSshPool } from '../../../helpers/ssh-pool.ts';
import { startSshd } from '../../../helpers/sshd.ts';
import { WAIT_TIMEOUT_MS } from '../../../helpers/timeouts.ts';
import { missingToolReason } from '../../../helpers/tool.ts';

it.skipIf(missingToolReason('prlimit'))(
  'reports that a node at its process limit cannot start processes',
  async () => {
    // The limit does not apply to root.
    const dropRoot = process.getuid?.() === 0 ? 'setpriv --reuid=65534' : '';
    const sshd = await startSshd(
      `ForceCommand exec ${dropRoot} prlimit --nproc=0 sh -c "$SSH_ORIGINAL_COMMAND"`,
    );
    onTestFinished(() => sshd.close());
    const { connection } = openSshPool(sshd.configFile);
    const options = { clock: systemClock, timeoutMs: WAIT_TIMEOUT_MS };
    expect(await takeSnapshot(connection, ['web.service'], options)).toMatchObject({
      failure: { kind: 'no-fork' },
    });
    const line = 'ls | cat';
    expect(blindSpotsInResult(line, await connection.runLine(line, options))).toMatchObject([
      { why: 'the node cannot start processes' },
    ]);
  },
);
