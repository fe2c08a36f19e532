/**
 * Tests every verb with every fault that must keep its command from the node, with a real ssh client. Then each verb
 * runs without a fault, which shows that the fault was the only reason. Read-only mode is tested in read-only.test.ts.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { commandFor, verbs, VERBS as WITH_RERUN } from '../../src/model/actions/verbs.ts';
import { waitFor } from '../helpers/wait-for.ts';
import { type DemoCluster, type ProgramEnd, runProgram, startQuickCluster } from './demo-cluster.ts';
import { repository } from './driver.ts';
import { runInside } from './inside.ts';
import { patient, type Variant, variantOf } from './variant.ts';

/** On the command line a rerun is the restart of a step: see act.test.ts. */
const VERBS = WITH_RERUN.filter((verb) => verb !== 'rerun');
type Verb = (typeof VERBS)[number];

/** Targets on which each verb has something to do while chainfire has failed on two nodes and no other verb has run. */
const WORDS: Readonly<Record<Verb, readonly [target: string, ...flags: string[]]>> = {
  restart: ['fiberlb@node02', '--yes'],
  stop: ['novanet@node02', '--confirm', 'novanet'],
  start: ['novanet@node01', '--yes'],
  'reset-failed': ['chainfire@node03', '--yes'],
  reload: ['fiberlb@node02', '--yes'],
  'daemon-reload': ['fiberlb@node02', '--yes'],
  enable: ['fiberlb@node03', '--yes'],
  disable: ['fiberlb@node02', '--yes'],
  kill: ['novanet@node03', '--confirm', 'novanet'],
  thaw: ['fiberlb@node01', '--yes'],
  'bring-up': ['node01', '--yes'],
  cancel: ['cluster-health-check@node01', '--yes'],
};
/** An order in which each verb leaves something to do for the next. */
const ORDER: readonly Verb[] = [
  ...(['thaw', 'enable', 'disable', 'daemon-reload'] as const),
  ...(['cancel', 'reset-failed', 'start', 'bring-up', 'restart', 'reload', 'stop', 'kill'] as const),
];

const commandWords = (verb: Verb): readonly string[] => commandFor(verb).split(' ').slice(1);

const TESTS_MS = 120_000;

/** Runs one verb after the other: at the same time they would delay each other's polls. */
const forEachVerb = async (run: (verb: Verb) => Promise<void>): Promise<void> => {
  for (const verb of VERBS) await run(verb);
};

/** Gives polls more time, and makes one failed check enough for down. Refused actions need no stable status. */
const atOnce = (text: string): string =>
  text.replace('interval: 1s, timeout: 950ms', 'interval: 2s, fall: 1');

describe('every verb', () => {
  let cluster: DemoCluster;
  const variants: Variant[] = [];
  beforeAll(async () => {
    cluster = await startQuickCluster('--scenario', 'quorum-loss', '--speed', '20');
    for (const node of ['node02', 'node03']) {
      await waitFor(
        async () => expect((await cluster.ssh(node, 'systemctl is-failed chainfire')).output).toBe('failed'),
        60_000,
      );
    }
    expect((await cluster.ssh('node01', 'sudo -n systemctl stop novanet k8shost')).exitCode).toBe(0);
    await cluster.ssh('node01', 'sudo -n systemctl freeze fiberlb');
    await cluster.ssh('node03', 'sudo -n systemctl disable fiberlb');
    // It waits until every service of the node is healthy, so that its start does not end.
    await cluster.ssh('node01', 'sudo -n systemctl restart --no-block cluster-health-check');
  }, TESTS_MS);
  afterAll(async () => {
    for (const { remove } of variants) remove();
    await cluster?.stop();
  });

  const variant = ({ config, ...edits }: NonNullable<Parameters<typeof variantOf>[1]>): Variant => {
    const made = variantOf(cluster, {
      ...edits,
      config: (text, directory) => patient(config?.(text, directory) ?? text, directory),
    });
    variants.push(made);
    return made;
  };
  const act = (verb: Verb, configFile: string, ...flags: readonly string[]): Promise<ProgramEnd> =>
    runInside([...commandWords(verb), ...WORDS[verb], '--config', configFile, ...flags]);

  /** The systemctl commands that sudo has run on the nodes, for any account. */
  const acts = async (): Promise<readonly string[]> => {
    const said = await Promise.all(
      ['node01', 'node02', 'node03'].map((node) => cluster.ssh(node, 'journalctl -t sudo -n 1000 -o cat')),
    );
    return said
      .flatMap(({ output }) => output.split('\n'))
      .filter(
        (line) => /COMMAND=\/usr\/bin\/systemctl/u.test(line) && !line.includes('a password is required'),
      );
  };

  /** Swaps the host keys of the nodes. */
  const swapped = (text: string): string =>
    text.replace(/^node0(\d) /gmu, (_, number: string) => `node0${(Number(number) % 3) + 1} `);
  const elsewhere = (text: string, directory: string): string => {
    const known = readFileSync(join(repository, 'src/config/topology/plasmacloud.yaml'), 'utf8');
    const gone = known.replace(
      /\b(?:fiberlb|novanet|chainfire|k8shost|cluster-health-check)\.service\b/gu,
      'gone-$&',
    );
    writeFileSync(join(directory, 'gone.yaml'), gone);
    return `${text.replace(/^topology:.*\n/mu, '')}topology: gone.yaml\n`;
  };

  const FAULTS: readonly {
    readonly why: string;
    readonly edits: NonNullable<Parameters<typeof variantOf>[1]>;
    readonly says: RegExp;
    readonly except?: Verb;
  }[] = [
    {
      why: 'the host key is another than before',
      edits: { knownHosts: swapped },
      says: /^refused: .*no ssh to node0[123]: .*host key.*nothing was sent$/imu,
    },
    {
      why: 'the audit cannot be written',
      edits: { config: (text) => text.replace(/^audit:.*$/mu, 'audit: { file: /dev/full }') },
      says: /^refused.*: nothing ran: .*no space left on device/mu,
    },
    {
      why: 'the node does not know the unit',
      edits: { config: elsewhere },
      says: /^refused: .*(?:gone\S* does not exist|nothing to start) on node0[123].*nothing was sent$/mu,
      // It is what makes a node know a unit.
      except: 'daemon-reload',
    },
  ];

  it.each(FAULTS)(
    'is refused where $why',
    async ({ edits, says, except }) => {
      const before = await acts();
      const { configFile } = variant({
        ...edits,
        config: (text, directory) => atOnce(edits.config?.(text, directory) ?? text),
      });
      await forEachVerb(async (verb) => {
        if (verb === except) return;
        const { exitCode, stdout, stderr } = await act(verb, configFile);
        expect({ verb, stdout, stderr }).toMatchObject({ stdout: expect.stringMatching(says) as unknown });
        expect({ verb, exitCode }).toEqual({ verb, exitCode: 2 });
      });
      expect(await acts()).toEqual(before);
    },
    TESTS_MS,
  );

  it(
    'sends its own systemctl command when there is no fault, and writes two audit records',
    async () => {
      const { configFile, auditFile } = variant({});
      await cluster.run('restart', 'chainfire@node02', '--yes');
      for (const verb of ORDER) {
        const { exitCode, stdout } = await act(verb, configFile);
        expect({ verb, exitCode, stdout }).toMatchObject({ exitCode: 0 });
        const commands = (await acts()).map((line) => line.replace(/^.*COMMAND=\/usr\/bin\//u, ''));
        expect(
          commands.some((command) => command.startsWith(`systemctl ${verbs[verb].systemctl.join(' ')}`)),
        ).toBe(true);
      }
      const records = readFileSync(auditFile, 'utf8').trim().split('\n');
      const told = records.map((line) => JSON.parse(line) as Readonly<Record<string, unknown>>);
      expect(told.map(({ verb, phase }) => `${verb} ${phase}`)).toEqual(
        ORDER.flatMap((verb) => [`${verb} intent`, `${verb} outcome`]),
      );
    },
    TESTS_MS,
  );

  it(
    'runs, or asks to wait, when two commands restart the same unit at once',
    async () => {
      const { configFile, auditFile } = variant({});
      const words = ['restart', ...WORDS.restart, '--config', configFile];
      const ends = await Promise.all([runProgram(words), runProgram(words)]);
      // A command that starts while systemd still runs the other job sends nothing, and names what to wait for.
      const [sent, held] = [
        ends.filter(({ exitCode }) => exitCode === 0),
        ends.filter(({ exitCode }) => exitCode !== 0),
      ];
      expect(sent).not.toEqual([]);
      for (const { stdout, exitCode } of held) {
        expect({ stdout, exitCode }).toMatchObject({
          exitCode: 2,
          stdout: expect.stringMatching(
            /fiberlb.* (?:on node02: wait until it ends; nothing was sent|for \d+ s: wait until it ends, or check the plan again)$/m,
          ) as unknown,
        });
      }
      const records = readFileSync(auditFile, 'utf8').trim().split('\n');
      const told = records.map((line) => JSON.parse(line) as Readonly<Record<string, unknown>>);
      expect(told.filter(({ phase }) => phase === 'intent')).toHaveLength(sent.length);
      expect(told.filter(({ outcome }) => outcome === 'succeeded')).toHaveLength(sent.length);
      expect((await cluster.ssh('node02', 'systemctl is-active fiberlb')).output).toBe('active');
    },
    TESTS_MS,
  );
});

describe('every verb that sudo does not allow', () => {
  it(
    'is refused before it is sent, or by sudo itself when the rights were not checked first',
    async () => {
      const cluster = await startQuickCluster('--scenario', 'no-sudo');
      const asked = variantOf(cluster, { config: atOnce });
      const awaitingFirstPoll = variantOf(cluster, {
        config: (text) => text.replace('sudo: true }', 'sudo: true, checkRights: false }'),
      });
      try {
        await cluster.ssh('node01', 'sudo -n systemctl stop novanet');
        await forEachVerb(async (verb) => {
          // Without a job there is no command to refuse. About some verbs, sudo is not asked in advance.
          if (verb === 'cancel' || verbs[verb].isUnasked) return;
          const target = verb === 'bring-up' ? 'node02' : 'fiberlb@node02';
          const { exitCode, stdout } = await runInside([
            ...[...commandWords(verb), target, '--confirm', 'fiberlb', '--config', asked.configFile],
          ]);
          const command = `sudo -n systemctl ${verbs[verb].systemctl.join(' ')} -- `;
          expect({ verb, stdout }).toMatchObject({
            stdout: expect.stringContaining(`no right to \`${command}`) as unknown,
          });
          expect({ verb, exitCode }).toEqual({ verb, exitCode: 2 });
        });
        expect(existsSync(asked.auditFile)).toBe(false);
        const tried = await runInside([
          'stop',
          'fiberlb@node02',
          '--confirm',
          'fiberlb',
          '--config',
          awaitingFirstPoll.configFile,
        ]);
        expect(tried.stdout).toMatch(/^failed .*a password is required – allow it in sudoers: NOPASSWD/mu);
        expect(tried.exitCode).toBe(1);
        expect((await cluster.ssh('node02', 'systemctl is-active fiberlb')).output).toBe('active');
      } finally {
        asked.remove();
        awaitingFirstPoll.remove();
        await cluster.stop();
      }
    },
    TESTS_MS,
  );

  it(
    'warns of a start limit that only another account may clear, from the last start that it allows',
    async () => {
      // node03 allows this account to restart units, and nothing else.
      const cluster = await startQuickCluster('--scenario', 'no-sudo', '--speed', '2');
      const restart = () => cluster.ssh('node03', 'sudo -n systemctl restart fiberlb');
      const plan = async () => (await cluster.run('restart', 'fiberlb@node03', '--dry-run')).stdout;
      try {
        for (let times = 0; times < 3; times += 1) await restart();
        expect(await plan()).not.toMatch(/^ *limit /mu);
        await restart();
        expect(await plan()).toMatch(
          /^ *limit +fiberlb@node03 was started 4 times in 5 m: if this start fails/mu,
        );
        expect((await restart()).exitCode).toBe(0);
        expect(await plan()).toMatch(/^ *limit +fiberlb@node03 was started 5 times in 5 m: /mu);
        expect((await restart()).output).toContain('attempted too often');
      } finally {
        await cluster.stop();
      }
    },
    TESTS_MS,
  );
});
