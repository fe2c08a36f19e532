/** Takes the pictures of docs/: the real program on the demo, from the keyboard, as a terminal shows it. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { sayYes } from '../test/e2e/answer.ts';
import { launch, repository, type Session } from '../test/e2e/driver.ts';
import { animate, type Still, screenToSvg } from './svg.ts';

type Picture = {
  readonly title: string;
  readonly args: readonly string[];
  readonly columns: number;
  readonly rows: number;
  /** Presses keys until the screen shows what the picture is about. Screens that it holds make an animation. */
  readonly play: (session: Session, hold: (ms: number) => void) => Promise<unknown>;
};

const scenario = (name: string, speed = '2'): readonly string[] => [
  'demo',
  '--scenario',
  name,
  '--speed',
  speed,
];
/** Until all that the loss takes along is gone, so that no picture shows a moment in between. */
const lost = (session: Session): Promise<string> =>
  session.until(
    /API logins and metrics fail[\s\S]*chainfire on node02, node03 · .*cannot open[\s\S]*✖ failed +✖ failed/,
    90_000,
  );
/** Says yes to whatever the dialog asks for. */
const goOn = async (session: Session): Promise<void> => {
  const asked = await session.until(/Type chainfire to go on|Go on\?/);
  if (!asked.includes('Go on?')) session.type('chainfire');
  await sayYes(session);
};

const PICTURES: Readonly<Record<string, Picture>> = {
  incident: {
    title: 'An outage, its cause, the keys that mend it, and the recovery',
    args: scenario('quorum-loss'),
    columns: 100,
    rows: 26,
    play: async (session, hold) => {
      await lost(session);
      await session.until(/2 rerun chainfire on node02/, 90_000);
      hold(5000);
      session.type('F');
      await session.until(/Ctrl-Y yes|to go on/);
      hold(4000);
      await goOn(session);
      await session.until(/1 of 4/, 120_000);
      hold(2500);
      await session.until(/3 of 4/, 120_000);
      hold(2500);
      await session.until(/are healthy[\s\S]*SERVICE[\s\S]*4 steps done/, 120_000);
      hold(4000);
    },
  },
  'quorum-loss': {
    title: 'The console during a lost quorum',
    args: scenario('quorum-loss'),
    columns: 120,
    rows: 36,
    play: async (session) => {
      await lost(session);
      // The service at fault, unfolded, with a failed node's page beside it.
      session.type('g', 'right');
      await session.until(/▾ chainfire/);
      session.type('down', 'down');
      await session.until(/❯\W+node02 .* [2-9] restarts/);
    },
  },
  'quorum-loss-small': {
    title: 'The same on 40 columns and 15 rows',
    args: scenario('quorum-loss'),
    columns: 40,
    rows: 15,
    play: (session) => session.until(/◐ ✖ ✖[\s\S]*⊘ iam +⊘ ⊘ ⊘/, 90_000),
  },
  confirm: {
    title: 'What a restart asks before it runs',
    args: scenario('quorum-loss'),
    columns: 100,
    rows: 28,
    play: async (session) => {
      await lost(session);
      session.type('g', 'r');
      await session.until(/Type chainfire to go on|Ctrl-Y yes/);
    },
  },
  actions: {
    title: 'The actions view after the restart of two nodes',
    args: scenario('quorum-loss'),
    columns: 100,
    rows: 24,
    play: async (session) => {
      await lost(session);
      session.type('g', 'r');
      await goOn(session);
      await session.until(/0 of 2/);
      session.type('4');
      await session.until(/[12] of 2[\s\S]*recovered in/, 120_000);
    },
  },
  impact: {
    title: 'What users have left',
    args: scenario('quorum-loss'),
    columns: 100,
    rows: 30,
    play: async (session) => {
      await lost(session);
      session.type('6');
      await session.until(/CAPABILITY/);
    },
  },
  'what-if': {
    title: 'What a stop would do, asked beforehand',
    args: scenario('steady'),
    columns: 100,
    rows: 30,
    play: async (session) => {
      await session.until(/All 9 services on 3 nodes are healthy/, 60_000);
      session.type('g', 'w');
      await session.until(/quorum/i);
    },
  },
  logs: {
    title: 'The journals of three nodes as one',
    args: scenario('quorum-loss'),
    columns: 100,
    rows: 24,
    play: async (session) => {
      await lost(session);
      session.type('g', 'L');
      await session.until(/node0\d[\s\S]*exit-code/, 60_000);
    },
  },
  'first-boot': {
    title: 'Three nodes boot for the first time',
    args: scenario('first-boot', '1'),
    columns: 100,
    rows: 30,
    play: async (session) => {
      await session.until(/flaredb +█+/, 60_000);
    },
  },
  'join-failure': {
    title: 'A join step fails on one node',
    args: scenario('join-failure'),
    columns: 100,
    rows: 30,
    play: async (session) => {
      await session.until(/cause +flaredb-cluster-join on node03[\s\S]*join refused[\s\S]*42 of 45/, 120_000);
    },
  },
};

const take = async (name: string, { args, columns, rows, play, title }: Picture): Promise<void> => {
  const session = launch({ args, columns, rows });
  try {
    await session.until(/SERVICE|✖|●|◌/, 60_000);
    const stills: Still[] = [];
    await play(session, (ms) => stills.push({ svg: screenToSvg(session.terminal, title), ms }));
    const directory = join(repository, 'docs', 'pictures');
    mkdirSync(directory, { recursive: true });
    writeFileSync(
      join(directory, `${name}.svg`),
      stills.length > 0 ? animate(stills) : screenToSvg(session.terminal, title),
    );
    process.stdout.write(`── ${name}\n${session.text()}\n`);
  } finally {
    session.type('ctrl-c');
    await session.exited;
    session.dispose();
  }
};

const wanted = process.argv.slice(2);
const unknown = wanted.filter((name) => !Object.hasOwn(PICTURES, name));
if (unknown.length > 0) {
  process.stderr.write(
    `no picture is called ${unknown.join(', ')}. There are: ${Object.keys(PICTURES).join(', ')}\n`,
  );
  process.exitCode = 64;
} else {
  for (const [name, picture] of Object.entries(PICTURES)) {
    if (wanted.length === 0 || wanted.includes(name)) await take(name, picture);
  }
}
