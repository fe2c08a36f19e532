/** Tests that a command is sent only on answers that are newer than its confirmation. */
import { expect, it } from 'vitest';
import { palette } from '../../helpers/keys.ts';
import { downOn, HEALTHY, READY_FOR_YES } from '../../helpers/screen-text.ts';
import { openSimulated } from '../harness/simulated.ts';
import { changing, plain, sayYes, untilUnit } from './helpers.ts';

type Opened = Awaited<ReturnType<typeof openSimulated>>;

const restarts = (opened: Opened): readonly string[] =>
  opened.wires.sent.filter(({ line }) => /^sudo -n systemctl restart/u.test(line)).map(({ node }) => node);

/** systemd signals neither of these faults, so only a poll can find them. */
const DEATHS = {
  'loses power': ({ world }: Opened) => world.inject({ kind: 'vanish', node: 'node03' }),
  hangs: ({ world }: Opened, service = 'chainfire') =>
    world.inject({ kind: 'slow', node: 'node03', service, delayMs: 60_000 }),
};

const askToRestart = async ({ screen }: Opened, what: string): Promise<void> => {
  await screen.press(...palette(`restart ${what}`));
  await screen.until(READY_FOR_YES);
};

it.each(Object.entries(DEATHS))(
  'refuses to restart a voter when another one %s just before the yes',
  async (_, die) => {
    const opened = await openSimulated({ columns: 200 });
    await askToRestart(opened, 'chainfire node02');
    die(opened);
    await opened.screen.press('ctrl-y');
    expect(plain(await opened.screen.until(/refused/u))).toMatch(/would break a quorum/u);
    expect({ sent: changing(opened), audit: opened.audit() }).toEqual({ sent: [], audit: [] });
  },
);

it('refuses as well if the check needs many more failures to change the verdict', async () => {
  const opened = await openSimulated({ columns: 200, config: { poll: { interval: '1h', timeout: '20s' } } });
  await askToRestart(opened, 'chainfire node02');
  DEATHS.hangs(opened);
  await opened.screen.press('ctrl-y');
  expect(plain(await opened.screen.until(/refused/u))).toMatch(/chainfire on node03.*quorum/u);
  expect(restarts(opened)).toEqual([]);
});

it('refuses to restart the last instance when the only other one hangs just before the yes', async () => {
  const opened = await openSimulated({ columns: 200 });
  await opened.onNode('node01', 'sudo systemctl stop fiberlb');
  await opened.screen.until(downOn('FiberLB', 'node01'));
  await askToRestart(opened, 'fiberlb node02');
  DEATHS.hangs(opened, 'fiberlb');
  await opened.screen.press('ctrl-y');
  await opened.screen.until(/refused/u);
  expect(restarts(opened)).toEqual([]);
});

it('sends the command if the plan holds without the member that died', async () => {
  const opened = await openSimulated({ nodes: 5 });
  await askToRestart(opened, 'chainfire node02');
  DEATHS.hangs(opened);
  await opened.screen.press('ctrl-y');
  await opened.clock.until(() => expect(restarts(opened)).toEqual(['node02']));
});

it('asks again after one lost answer, and then sends the command', async () => {
  const opened = await openSimulated();
  await askToRestart(opened, 'chainfire node02');
  DEATHS.hangs(opened);
  await opened.screen.press('ctrl-y');
  await opened.clock.advance(700);
  expect(restarts(opened)).toEqual([]);
  opened.world.clearFaults();
  await opened.clock.until(() => expect(restarts(opened)).toEqual(['node02']));
});

it('asks again before each step of a rollout', async () => {
  const opened = await openSimulated({ columns: 200 });
  const { screen, wires, world, clock, audit } = opened;
  await askToRestart(opened, 'chainfire');
  // The gate has opened when the second step reads the settings of its units. The first node dies at that moment.
  wires.rewrite = (out, { node, line }) => {
    const [first] = restarts(opened);
    if (first !== undefined && node !== first && line.includes('PropagatesStopTo'))
      world.inject({ kind: 'slow', node: first, service: 'chainfire', delayMs: 60_000 });
    return out;
  };
  await screen.press('ctrl-y');
  await clock.until(() => expect(audit().at(-1)).toMatchObject({ phase: 'rollout-end' }), 300_000);
  expect(audit().at(-1)).toMatchObject({ outcome: 'stopped', message: expect.stringContaining('quorum') });
  expect(restarts(opened)).toHaveLength(1);
});

it('fixes a stopped service although the answers were too old when the fix was asked for', async () => {
  const opened = await openSimulated();
  const { screen, clock, onNode } = opened;
  await onNode('node02', 'sudo systemctl stop fiberlb');
  await screen.until(downOn('FiberLB', 'node02'));
  // The process is stalled for so long that all answers are outdated.
  await clock.starve(30_000);
  expect(screen.text()).toContain('stale');
  expect(await screen.press('F')).toMatch(/fiberlb on node02/u);
  await sayYes(screen);
  await untilUnit(opened, 'node02', 'fiberlb', 'active');
  await screen.until(HEALTHY);
});

it('sends the command although the answers became too old just after the yes', async () => {
  const opened = await openSimulated();
  await askToRestart(opened, 'chainfire node02');
  await opened.screen.press('ctrl-y');
  await opened.clock.starve(30_000);
  expect(opened.screen.text()).toContain('stale');
  expect(restarts(opened)).toEqual([]);
  await opened.clock.until(() => expect(restarts(opened)).toEqual(['node02']));
});
