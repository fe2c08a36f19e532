/**
 * Tests the side effects that a plan derives from systemd settings such as Conflicts= and FailureAction=. A fake ssh
 * connection returns `systemctl show` output, which the real collector parses. The target is db on node01.
 */

import { describe, expect, it } from 'vitest';
import { objectionsSinceConfirmation } from '../../../../src/act/plan/compare-plans.ts';
import { planAction } from '../../../../src/act/plan/plan.ts';
import type { Plan, Verb } from '../../../../src/model/action.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { shellOn } from '../../../../src/observe/collect/shell.ts';
import type { SshConnection } from '../../../../src/observe/ssh/types.ts';
import { readUnitSettings } from '../../../../src/observe/systemd/unit-settings.ts';
import { poolUnits, poolWorld, STOPPED_WORKER } from '../../../helpers/worker-pool.ts';
import { evaluateWorld, withObservations } from '../../diagnose/world.ts';

/** Lines of `systemctl show`, by unit. null: systemctl cannot show it. */
type ShowOutputs = Readonly<Record<string, string | null>>;
type Setup = {
  readonly db?: Partial<UnitFacts>;
  readonly version?: string;
  /** What systemctl prints about the scopes of containers. */
  readonly scopes?: string;
  /** What `systemctl cat` prints. */
  readonly unitFiles?: string;
};

const DOWN = 'ActiveState=inactive';
const DEFAULTS = `LoadState=loaded
ActiveState=active
Requires=system.slice sysinit.target
Conflicts=shutdown.target
FailureAction=none
RefuseManualStop=no
OnFailureJobMode=replace`;

const fakeConnection = (showOutputs: ShowOutputs, { scopes = '', unitFiles = '' }: Setup): SshConnection => {
  const succeedWith = (stdout: string) =>
    Promise.resolve({ ok: true as const, exitCode: 0, stdout, stderr: '', truncated: false, durationMs: 1 });
  const showBlock = (unit: string): string =>
    showOutputs[unit] === null ? '' : `Id=${unit}\n${DEFAULTS}\n${showOutputs[unit] ?? ''}\n`;
  const response = (command: string): string =>
    command.startsWith('echo ')
      ? `${command.slice('echo '.length)}\n`
      : (command.split(' -- ')[1] ?? '').split(' ').map(showBlock).join('\n');
  const connection: Pick<SshConnection, 'run' | 'runLine'> = {
    runLine: (line) => succeedWith(line.split('; ').map(response).join('')),
    run: (argv) => succeedWith(argv.includes('docker-*.scope') ? scopes : unitFiles),
  };
  return connection as SshConnection;
};

/** Reads the settings and plans the verb. If `showOutputs` is undefined, no settings have been read. */
const planOnDb = async (
  verb: Verb,
  showOutputs: ShowOutputs | undefined,
  setup: Setup = {},
): Promise<Plan> => {
  const db = {
    canReload: true,
    unitFile: 'enabled',
    ...((verb === 'start' || verb === 'bring-up') && STOPPED_WORKER),
    ...setup.db,
  };
  const world = poolWorld({ db });
  const snapshot = { atMs: world.nowMs, systemdVersion: setup.version ?? '257', units: poolUnits({ db }) };
  const watchedUnits = [...snapshot.units.map(({ unit }) => unit), 'multi-user.target'];
  const response =
    showOutputs &&
    (await readUnitSettings({ shell: shellOn(fakeConnection(showOutputs, setup)), snapshot }, watchedUnits));
  const node = 'node01';
  const cluster = evaluateWorld(
    withObservations(world, [
      { kind: 'units', node, snapshot },
      ...(response === undefined ? [] : [{ kind: 'unitSettings', node, response } as const]),
    ]),
  );
  const target =
    verb === 'bring-up'
      ? ({ kind: 'node', node } as const)
      : ({ kind: 'instance', service: 'db', node } as const);
  return planAction({ verb, target, sudo: false, cluster });
};

const sideEffectTexts = ({ hazards = [], effects = [], refusals }: Plan): readonly string[] => [
  ...hazards.map((text) => `hazard: ${text}`),
  ...effects.map((text) => `effect: ${text}`),
  ...refusals.map((text) => `refusal: ${text}`),
];

const NOT_PREDICTED = 'whose effect is not predicted';

describe('the plan of an action', () => {
  // biome-ignore format: one case in a line
  it.each<[verb: Verb, dbSettings: string, otherUnits: ShowOutputs, sentence: string]>([
    ['restart', 'PropagatesStopTo=a.service', {}, 'hazard: a stops, and stays stopped (PropagatesStopTo=, through db)'],
    ['restart', 'ConsistsOf=a.service', {}, 'effect: a restarts too (PartOf=, through db)'],
    ['restart', 'Wants=a.service', { 'a.service': DOWN }, 'effect: a starts too (Wants=, through db)'],
    ['restart', 'Wants=a.service', { 'a.service': `${DOWN}\nType=oneshot` }, 'effect: systemd runs a again'],
    ['stop', 'BoundBy=a.service', {}, 'hazard: a stops too, and is not watched (BindsTo=, through db)'],
    ['stop', 'RequisiteOf=a.socket', {}, 'effect: a.socket stops too (Requisite=, through db)'],
    ['stop', 'RequiredBy=a.service', { 'a.service': `${DOWN}\nRequiredBy=b.service` }, 'hazard: b stops too, and is not watched (Requires=, through a)'],
    ['start', 'Conflicts=a.service', {}, 'hazard: a stops, and stays stopped (Conflicts=, through db)'],
    ['start', 'Wants=a.target', { 'a.target': `${DOWN}\nConflictedBy=b.service` }, 'hazard: b stops, and stays stopped (Conflicts=, through a.target)'],
    ['reload', 'PropagatesReloadTo=a.service', {}, 'effect: a reloads too (PropagatesReloadTo=, through db)'],
    ['stop', 'UpheldBy=a.service', {}, 'hazard: a starts db again at once (Upholds=)'],
    ['stop', 'TriggeredBy=db.socket', {}, 'effect: db.socket starts db again when it is triggered'],
    ['stop', 'Wants=a.service', { 'a.service': 'StopWhenUnneeded=yes' }, 'hazard: a stops too, unless another unit needs it (StopWhenUnneeded=)'],
    ['start', 'StopWhenUnneeded=yes', {}, 'effect: db stops again, unless another unit needs it (StopWhenUnneeded=)'],
    ['kill', 'FailureAction=reboot', {}, 'hazard: the node reboots when db is killed (FailureAction=reboot)'],
    ['stop', 'SuccessAction=poweroff-force', {}, 'hazard: the node shuts down if db ends (SuccessAction=poweroff-force)'],
    ['restart', 'StartLimitAction=exit', {}, `hazard: db has StartLimitAction=exit, ${NOT_PREDICTED}`],
    ['restart', 'RequiredBy=web.service', { 'web.service': 'JobTimeoutAction=kexec' }, 'hazard: the node reboots if web takes too long (JobTimeoutAction=kexec)'],
    ['restart', 'OnFailure=mail@db.service', {}, 'effect: mail@db will start if db fails (OnFailure=)'],
    ['kill', 'OnFailure=mail@db.service', {}, `hazard: db has OnFailure=mail@db.service, ${NOT_PREDICTED}`],
    ['restart', 'OnFailure=reboot.target', {}, `hazard: db has OnFailure=reboot.target, ${NOT_PREDICTED}`],
    ['start', 'OnFailure=a.service\nOnFailureJobMode=isolate', {}, `hazard: db has OnFailureJobMode=isolate, ${NOT_PREDICTED}`],
    ['stop', 'OnSuccess=a.service', {}, `hazard: db has OnSuccess=a.service, ${NOT_PREDICTED}`],
    ['restart', 'RuntimeDirectory=pool', { 'web.service': 'RuntimeDirectory=pool' }, 'hazard: web loses the RuntimeDirectory= that it shares with db'],
    ['restart', 'RefuseManualStop=yes', {}, 'refusal: systemd refuses to restart db on node01 (RefuseManualStop=yes)'],
    ['start', 'RefuseManualStart=yes', {}, 'refusal: systemd refuses to start db on node01 (RefuseManualStart=yes)'],
    ['start', 'Requisite=a.service', { 'a.service': DOWN }, 'refusal: systemd does not start db while a is down (Requisite=)'],
    ['restart', '', { 'db.service': null }, 'hazard: the settings of db could not be read'],
    ['stop', 'BoundBy=a.service', { 'a.service': null }, 'hazard: the settings of a could not be read'],
  ])('a plan reports the side effect that systemd settings add to a %s (settings: %j, related units: %j)', async (verb, dbSettings, otherUnits, sentence) => {
    expect(sideEffectTexts(await planOnDb(verb, { 'db.service': dbSettings, ...otherUnits }))).toContain(sentence);
  });

  it.each<[verb: Verb, dbSettings: string, otherUnits: ShowOutputs]>([
    ['restart', '', {}],
    ['start', '', {}],
    ['kill', 'RefuseManualStop=yes', {}],
    ['restart', 'RequiredBy=worker@1.service', { 'worker@1.service': 'RefuseManualStop=yes' }],
    ['restart', 'TriggeredBy=db.socket\nRequires=db.socket\nUpheldBy=a.service', {}],
    ['restart', 'PartOf=a.service\nWants=b.service', { 'b.service': 'FailureAction=reboot' }],
    ['restart', 'ConsistsOf=a.service', { 'a.service': `${DOWN}\nFailureAction=reboot` }],
    ['restart', 'Wants=a.target', { 'a.target': DOWN }],
    ['start', 'Conflicts=a.service', { 'a.service': `${DOWN}\nRequiredBy=b.service` }],
    ['stop', 'UpheldBy=a.service', { 'a.service': DOWN }],
    ['restart', 'RuntimeDirectory=pool', { 'web.service': 'RuntimeDirectory=pool2' }],
    ['restart', '', { 'web.service': null }],
  ])(
    'a plan reports no side effect if the systemd settings do not affect a %s (settings: %j, related units: %j)',
    async (verb, dbSettings, otherUnits) => {
      expect(sideEffectTexts(await planOnDb(verb, { 'db.service': dbSettings, ...otherUnits }))).toEqual([]);
    },
  );

  it('a plan reports a hazard and lists the running containers if a restart propagates to Docker', async () => {
    const scope = (digit: string): string => `Id=docker-${digit.repeat(64)}.scope\n\n`;
    const showOutputs = { 'db.service': 'ConsistsOf=docker.service' };
    const plan = await planOnDb('restart', showOutputs, { scopes: scope('b') + scope('a') });
    expect(plan.hazards).toEqual([expect.stringContaining('stopping docker may stop its containers')]);
    expect(plan.effects).toContain('running containers: docker-aaaaaaaaaaaa and docker-bbbbbbbbbbbb');
    // With the cgroupfs driver, containers have no scopes.
    expect((await planOnDb('restart', showOutputs)).hazards).toEqual(plan.hazards);
    const reload = await planOnDb('reload', { 'db.service': 'PropagatesReloadTo=docker.service' });
    expect(reload.hazards).toBeUndefined();
  });

  it('on systemd 252, PropagatesStopTo= adds a side effect to a stop, but not to a restart', async () => {
    const showOutputs = { 'db.service': 'PropagatesStopTo=a.service' };
    expect(sideEffectTexts(await planOnDb('restart', showOutputs, { version: '252.39-1' }))).toEqual([]);
    expect(sideEffectTexts(await planOnDb('stop', showOutputs, { version: '252.39-1' }))).toHaveLength(1);
  });

  it('a plan propagates a restart to a watched unit through a relation that the topology does not list', async () => {
    const plan = await planOnDb('restart', { 'db.service': 'ConsistsOf=web.service' });
    expect(plan.propagatesTo).toContain('web.service');
  });

  it('a plan includes the user impact of units that a start stops through Conflicts=', async () => {
    const workers = [1, 2, 3, 10].map((id) => `worker@${id}.service`).join(' ');
    const plan = await planOnDb('start', { 'db.service': `Conflicts=${workers}` }, { db: STOPPED_WORKER });
    expect(plan.risk).toMatchObject({ kind: 'capability' });
  });

  it('a plan includes the unwatched units that a bring-up pulls in', async () => {
    const showOutputs = {
      'db.service': 'Wants=a.service',
      'a.service': `${DOWN}\nConflicts=web.service`,
    };
    expect(sideEffectTexts(await planOnDb('bring-up', showOutputs))).toEqual([
      'hazard: web stops, and stays stopped (Conflicts=, through a)',
      'effect: a starts too (Wants=, through db)',
    ]);
  });

  it('a confirmed restart is refused if FailureAction=reboot is discovered after the confirmation', async () => {
    const currentPlan = await planOnDb('restart', { 'db.service': 'FailureAction=reboot' });
    expect(objectionsSinceConfirmation(await planOnDb('restart', undefined), currentPlan, 0)).toEqual([
      'the node reboots if db fails (FailureAction=reboot): check the plan again',
    ]);
  });
});

describe('the commands of a unit', () => {
  const exec = (name: string, line: string) =>
    `${name}={ path=/bin/x ; argv[]=${line} ; ignore_errors=no ; pid=0 }`;
  const read = async (...lines: string[]) => {
    const output = [exec('ExecStart', 'app --password=hunter2'), ...lines].join('\n');
    const shell = shellOn(fakeConnection({ 'db.service': output }, {}));
    return (await readUnitSettings({ shell, snapshot: undefined }, ['db.service']))[0];
  };
  const SETUP = exec('ExecStartPre', 'docker rm -f app');

  it.each([
    ['ExecStartPre=-/usr/local/bin/migrate', true],
    ['LimitNOFILE=65536', undefined],
  ])('of a package count as set-up only if a drop-in adds one: %s', async (line, expected) => {
    const dropIn = '/etc/systemd/system/db.service.d/local.conf';
    const output = `${SETUP}\nFragmentPath=/lib/systemd/system/db.service\nDropInPaths=${dropIn}`;
    const unitFiles = `# /lib/systemd/system/db.service\nExecStartPre=db --check\n\n# ${dropIn}\n${line}\n`;
    const shell = shellOn(fakeConnection({ 'db.service': output }, { unitFiles }));
    const [settings] = await readUnitSettings({ shell, snapshot: undefined }, ['db.service']);
    expect(settings?.hasSetupCommands).toBe(expected);
  });

  it.each([
    ['no', '/etc', true],
    ['always', '/etc', undefined],
    ['no', '/lib', undefined],
  ])(
    'are marked if nobody has declared them repeatable: Restart=%s in %s',
    async (restart, folder, expected) => {
      const settings = await read(`Restart=${restart}`, `FragmentPath=${folder}/systemd/system/db.service`);
      expect(settings?.isLocalWithoutRestart).toBe(expected);
    },
  );

  it('are listed in the order in which they run, without credentials', async () => {
    const settings = await read(SETUP);
    expect(settings?.commands).toEqual([
      'docker rm -f app',
      expect.stringMatching(/^app --password=(?!hunter2)/u),
    ]);
  });

  it.each([
    [[SETUP, 'Restart=no', 'FragmentPath=/etc/systemd/system/db.service'], true],
    [[SETUP, 'Restart=on-failure'], undefined],
    [[SETUP, 'FragmentPath=/lib/systemd/system/db.service'], undefined],
    [['Restart=no'], undefined],
    [[exec('ExecStartPre', '/bin/mkdir -p /run/db')], undefined],
  ])('count as set-up only in a local unit that systemd does not restart (%#)', async (lines, expected) => {
    expect((await read(...lines))?.hasSetupCommands).toBe(expected);
  });
});
