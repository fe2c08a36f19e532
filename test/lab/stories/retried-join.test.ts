/** Tests the keys r and F on a join with Restart=on-failure, in each phase of real systemd's attempts. */
import { describe, expect, it } from 'vitest';
import { underCursor } from '../../e2e/select.ts';
import { addDropIn, lab, operatorHost, pressAndConfirm, sh, unitProperty } from '../hosts.ts';

const NODE = 'node03';
const STEP = 'chainfire-cluster-join';

/** While /run/hold exists, an attempt waits. It then fails, and leaves a sign that nothing has interrupted it. */
const HOLD = 'while [ -e /run/hold ]; do touch /run/held; sleep .1; done';
const COMMAND = `if [ -e /run/hold ]; then ${HOLD}; touch /run/ended; exit 1; fi; exec python3 /opt/lab/service.py join chainfire`;

const configure = (restartSec: string, burst: number) =>
  addDropIn(
    NODE,
    STEP,
    `[Unit]\nStartLimitBurst=${burst}\n[Service]\nRestartSec=${restartSec}\nExecStart=\nExecStart=sh -c "${COMMAND}"`,
  );

const untilSubState = (state: string) => expect.poll(() => unitProperty(NODE, STEP, 'SubState')).toBe(state);
const hasFile = async (name: string) => (await sh(NODE, `test -e /run/${name} && echo yes`)) === 'yes';

/** From the fifth retry on, the diagnosis no longer proposes a rerun. */
const failOften = async (): Promise<void> => {
  await configure('500ms', 1000);
  await expect.poll(async () => Number(await unitProperty(NODE, STEP, 'NRestarts'))).toBeGreaterThan(5);
};

/** Each function brings the failing step into its phase, and keeps it there. */
const PHASES = {
  'an attempt is running': async () => {
    await failOften();
    await sh(NODE, 'rm -f /run/held /run/ended; touch /run/hold');
    await expect.poll(() => hasFile('held')).toBe(true);
  },
  'it waits for a retry': async () => {
    await failOften();
    await configure('1h', 1000);
    await untilSubState('auto-restart');
  },
  'systemd has given up': async () => {
    await configure('500ms', 3);
    await untilSubState('failed');
  },
};

describe.each(['r', 'F'])('the key %s on a failing join', (key) => {
  it.each(Object.entries(PHASES))(
    'reports a new failure, and then a success, if %s',
    async (_, reachPhase) => {
      await lab('firstboot', NODE, 'fail', STEP, 'token expired');
      await untilSubState('auto-restart');
      const operator = operatorHost();
      const session = await operator.open();
      const results = () =>
        operator.audit().filter(({ phase }) => phase === (key === 'F' ? 'rollout-end' : 'outcome'));
      const rerun = async (count: number) => {
        await configure('1h', 1000);
        await pressAndConfirm(session, key, `erun ${STEP} on ${NODE}`);
        if (await hasFile('hold')) {
          await expect.poll(() => operator.audit().at(-1)).toMatchObject({ phase: 'intent', verb: 'rerun' });
          await sh(NODE, 'rm /run/hold');
          await expect.poll(() => hasFile('ended')).toBe(true);
        }
        await expect.poll(results).toHaveLength(count);
        return results().at(-1);
      };

      await reachPhase();
      await session.until(/blocks 1 step/);
      await session.press('5', 'n');
      await session.until((text) => underCursor(text) === STEP);
      expect(await rerun(1)).toMatchObject({
        outcome: key === 'F' ? 'stopped' : 'failed',
        message: expect.stringContaining('token expired'),
      });

      await reachPhase();
      await lab('clear', NODE);
      expect(await rerun(2)).toMatchObject({ outcome: key === 'F' ? 'done' : 'succeeded' });
      expect(await unitProperty(NODE, STEP, 'SubState')).toBe('exited');
      if (key === 'F') expect(await unitProperty(NODE, 'flaredb-cluster-join', 'SubState')).toBe('exited');
    },
  );
});
