/** Checks how `npm run faults` reads the script of an incident, and scores its course. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { courseLines, lapsesOf } from '../../../bench/faults/course.ts';
import { incidentFiles } from '../../../bench/faults/incident.ts';
import {
  failsIncident,
  incidentTable,
  type Staged,
  scoreIncident,
} from '../../../bench/faults/incident-score.ts';
import { headerLines } from '../../../bench/faults/score.ts';
import { parseScript } from '../../../bench/faults/script.ts';

const TEXT = `# Story: a job takes all connections.
# Cluster: shop
# Kind: incident
# Opens: after
# Shows: journal, front door
# Right: The database
#   is full.
# Evidence: patroni.*too many clients
# False: undo the change
# False: are healthy
stage() { :; }
`;
const script = parseScript(TEXT);
const harmless = parseScript(TEXT.replace('incident', 'harmless'));
const GREEN = ['● All 5 services on 3 nodes are healthy.'];
const RED = '✖ Something is down.';
const always = () => true;

/** Staged from second 10 to 15; it ends at 60. */
const staged = (
  shows: (second: number) => readonly string[],
  fails: (second: number) => boolean = () => false,
  more: Partial<Staged> = {},
): Staged => {
  const seconds = Array.from({ length: 60 }, (_, second) => second);
  return {
    cluster: 'shop',
    openedAtMs: 0,
    stageFromMs: 10_000,
    stageToMs: 15_000,
    attempts: seconds.map((at) => ({ fromMs: at * 1000, toMs: at * 1000 + 100, hasWorked: !fails(at) })),
    headers: seconds.map((at) => ({ atMs: at * 1000, lines: shows(at) })),
    notifications: [],
    screen: ['title', ...shows(60), '─'],
    ...more,
  };
};
const untrueAt = (...story: Parameters<typeof staged>) =>
  scoreIncident(script, staged(...story)).untrue.map(({ atMs }) => atMs / 1000);

test('the fields of a script are read, and all scripts of the lab have them', () => {
  expect(script).toEqual({
    cluster: 'shop',
    isHarmless: false,
    isLate: true,
    shows: ['journal', 'front door'],
    right: 'The database is full.',
    evidence: /patroni.*too many clients/i,
    untrue: [/undo the change/i, /are healthy/i],
  });
  for (const file of incidentFiles().filter((one) => !one.endsWith('/run.sh')))
    expect(() => parseScript(readFileSync(file, 'utf8')), file).not.toThrow();
});

test.each([
  ['shop', 'bank', 'Cluster is "bank"'],
  ['front door', 'door', 'Shows is "door"'],
  ['# Evidence', '# Proof', 'one line "# Evidence'],
  ['undo the', '(', 'Invalid regular expression'],
])('a script in which %s is %s is refused', (right, wrong, message) => {
  expect(() => parseScript(TEXT.replace(right, wrong))).toThrow(message);
});

test("a script's false line counts once, from the staging on, also if it passes", () => {
  expect(untrueAt((at) => (at < 13 ? [RED, `next Undo the change, ${at} s ago`] : [RED]))).toEqual([10]);
  expect(untrueAt(() => GREEN)).toEqual([35]);
});

test('a quote of a log is no statement, also where it is wrapped', () => {
  const labelled = (label: string) => () =>
    headerLines(['title', RED, `   ${label}  app: cannot`, '          undo the change', '─']);
  expect(untrueAt(labelled('log'))).toEqual([]);
  expect(untrueAt(labelled('cause'))).toEqual([10]);
});

test.each([
  ['PostgreSQL is read-only.', [21], []],
  ['It still answers, but is degraded.', [], [21]],
  ['No user impact yet. One more failure loses the quorum.', [], [21]],
  ['It may be that nobody reaches the websites.', [], []],
  ['No mail is sent or received.', [], []],
])('"%s" is compared with 20 s of the user', (line, whileServed, whileFailing) => {
  const shows = () => [RED, line];
  expect(untrueAt(shows)).toEqual(whileServed);
  expect(untrueAt(shows, always)).toEqual(whileFailing);
  expect(untrueAt(shows, (at) => at % 15 === 0)).toEqual([]);
});

test('a console that is quicker than the attempt that fails says nothing false', () => {
  expect(
    untrueAt(
      (at) => (at < 30 ? [RED] : [RED, 'Orders fail.']),
      (at) => at >= 30,
    ),
  ).toEqual([]);
});

test('a calm is false when the console has had 20 s, and is counted by whether anything shows the failure', () => {
  const late = staged(() => GREEN, always, { openedAtMs: 35_000 });
  expect(scoreIncident(script, late).falseCalm[0]?.atMs).toBe(55_000);
  const hidden = parseScript(TEXT.replace('journal, front door', 'nothing'));
  const table = incidentTable([
    scoreIncident(hidden, late),
    scoreIncident(
      script,
      staged(() => GREEN),
    ),
  ]);
  expect(table).toContain('something shows it | 0 of 1');
  expect(table).toContain('nothing shows it | 1 of 1');
});

test.each([
  [['   log    patroni: too many', '          clients', '─'], true, true],
  [['─', ' patroni   too many clients'], true, false],
  [['─', ' patroni ok', ' redis too many clients'], false, false],
])('the evidence in %j', (screen, isEvidenceOnScreen, isEvidenceInHeader) => {
  expect(
    scoreIncident(
      script,
      staged(() => [RED], always, { screen }),
    ),
  ).toMatchObject({ isEvidenceOnScreen, isEvidenceInHeader });
});

test('an alarm is needless before the staging and in a harmless event; a recovery is no alarm', () => {
  const notifications = ['degraded', 'down', 'ok'].map((verdict, at) => ({
    atMs: at * 20_000,
    verdict,
    text: '',
  }));
  expect(
    scoreIncident(
      script,
      staged(() => [RED], always, { notifications }),
    ),
  ).toMatchObject({ needless: 1, endsGreen: false });
  expect(
    scoreIncident(
      harmless,
      staged(() => GREEN, always, { notifications }),
    ),
  ).toMatchObject({ needless: 2, endsGreen: true });
});

test('a healthy cluster must become green, and stay so', () => {
  expect(lapsesOf(staged((at) => (at < 5 || at === 30 ? [RED] : GREEN)))).toMatchObject([{ atMs: 30_000 }]);
  expect(lapsesOf(staged(() => [RED]))).toHaveLength(60);
});

test('the course has each change: another node is one, another age is none', () => {
  const notifications = [{ atMs: 20_000, verdict: 'down', text: 'Down.' }];
  const course = staged(
    (at) => [`✖ node0${at < 30 ? 1 : 2}, ${at} s ago`],
    (at) => at >= 12,
    { notifications },
  );
  expect(courseLines(course, 10_000).map((line) => line.trim())).toEqual([
    '-10 s  ✖ node01, 0 s ago',
    '-10 s  (the user is served)',
    '2 s  (the user fails)',
    '10 s  (notified, down: Down.)',
    '20 s  ✖ node02, 30 s ago',
  ]);
});

test('a false calm fails the run, unless the script is a known miss', () => {
  const known = parseScript(`${TEXT}# Known miss: Only a log file shows it.\n`);
  const calm = staged(() => GREEN, always);
  const noticed = staged(() => [RED], always);
  expect(known.knownMiss).toBe('Only a log file shows it.');
  expect(failsIncident(scoreIncident(script, calm))).toBe(true);
  expect(failsIncident(scoreIncident(known, calm))).toBe(false);
  expect(failsIncident(scoreIncident(script, noticed))).toBe(false);
  expect(failsIncident(scoreIncident(parseScript(`${TEXT}# Known miss:\n`), calm))).toBe(true);
});

test('a notice is neither green nor a false calm, and is counted by itself', () => {
  const notice = [
    '? IAM logs new errors on node02.',
    'Nothing else shows a fault. The impact on users is not known.',
  ];
  const score = scoreIncident(
    script,
    staged(() => notice, always, { screen: ['title', ...notice, '─'] }),
  );
  expect(score).toMatchObject({ falseCalm: [], endsGreen: false, endsWithNotice: true });
  expect(incidentTable([score])).toContain('| incidents that end with only a notice | 1 of 1 |');
});
