/** Tests the action runner over real ssh when the connection is lost. Its other logic is tested in test/sim/act. */

import { expect, it } from 'vitest';
import { startSshRunnerBench } from '../bench.ts';

it('derives the outcome from the unit state when the ssh connection drops during the command', async () => {
  const { server, runner, plan, poller } = await startSshRunnerBench();
  server.handle(() => {
    // A new systemd invocation id shows that the unit has restarted.
    poller.invocation = 'after';
    server.drop();
  });
  expect(await runner.execute(plan())).toMatchObject({
    outcome: 'succeeded',
    message: expect.stringContaining('although the ssh connection was lost'),
  });
});
