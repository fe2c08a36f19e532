/** Tests how the action runner reads what real ssh does. Its logic is tested in test/sim/act. */
import { expect, it } from 'vitest';
import { bench } from '../bench.ts';

it('takes the outcome from the unit when the connection ends under the command', async () => {
  const { server, runner, plan, poller } = await bench();
  server.handle(() => {
    poller.invocation = 'after';
    server.drop();
  });
  expect(await runner.execute(plan())).toMatchObject({
    outcome: 'succeeded',
    message: expect.stringContaining('although the ssh connection was lost'),
  });
});
