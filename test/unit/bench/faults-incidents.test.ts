/**
 * Tests how the benchmark `npm run faults` parses an incident script, and scores the console's headers against the
 * requests of a simulated user. A script's `False` lines are patterns that the header must not match. An outage is
 * missed if the header is healthy while the user's requests fail.
 */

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

const SCRIPT_TEXT = `# Story: a job takes all connections.
# Cluster: shop
# Kind: incident
# Opens: after
# Shows: journal, front door
# Right: The database
#   is full.
# Cause: patroni
# Evidence: patroni.*too many clients
# False: undo the change
# False: are healthy
stage() { :; }
`;
const script = parseScript(SCRIPT_TEXT);
const harmlessScript = parseScript(SCRIPT_TEXT.replace('incident', 'harmless'));
const HEALTHY_HEADER = ['● All 5 services on 3 nodes are healthy.'];
const OUTAGE_LINE = '✖ Something is down.';
const alwaysFails = () => true;

/** Builds a 60 s trial whose incident is staged from second 10 to 15. Both callbacks receive the second. */
const stagedTrial = (
  headerAt: (second: number) => readonly string[],
  userFailsAt: (second: number) => boolean = () => false,
  overrides: Partial<Staged> = {},
): Staged => {
  const seconds = Array.from({ length: 60 }, (_, second) => second);
  return {
    cluster: 'shop',
    openedAtMs: 0,
    stageFromMs: 10_000,
    stageToMs: 15_000,
    attempts: seconds.map((second) => ({
      fromMs: second * 1000,
      toMs: second * 1000 + 100,
      hasWorked: !userFailsAt(second),
    })),
    headers: seconds.map((second) => ({ atMs: second * 1000, lines: headerAt(second) })),
    notifications: [],
    screen: ['title', ...headerAt(60), '─'],
    ...overrides,
  };
};
/** Returns the seconds at which the header of such a trial is scored as making a false statement. */
const falseStatementSeconds = (...trialArgs: Parameters<typeof stagedTrial>) =>
  scoreIncident(script, stagedTrial(...trialArgs)).untrue.map(({ atMs }) => atMs / 1000);

test('parses the fields of an incident script, and accepts every script of the lab', () => {
  expect(script).toEqual({
    cluster: 'shop',
    isHarmless: false,
    isLate: true,
    shows: ['journal', 'front door'],
    right: 'The database is full.',
    causes: ['patroni'],
    distractions: [],
    evidence: /patroni.*too many clients/i,
    untrue: [/undo the change/i, /are healthy/i],
  });
  for (const file of incidentFiles().filter((path) => !path.endsWith('/run.sh')))
    expect(() => parseScript(readFileSync(file, 'utf8')), file).not.toThrow();
});

test.each([
  ['shop', 'bank', 'Cluster is "bank"'],
  ['front door', 'door', 'Shows is "door"'],
  ['# Evidence', '# Proof', 'one line "# Evidence'],
  ['undo the', '(', 'Invalid regular expression'],
])('rejects a script in which "%s" is replaced by "%s"', (validText, invalidText, message) => {
  expect(() => parseScript(SCRIPT_TEXT.replace(validText, invalidText))).toThrow(message);
});

test('a header that the incident script declares false counts as one false statement, even if it is shown only briefly', () => {
  expect(
    falseStatementSeconds((second) =>
      second < 13 ? [OUTAGE_LINE, `next Undo the change, ${second} s ago`] : [OUTAGE_LINE],
    ),
  ).toEqual([10]);
  expect(falseStatementSeconds(() => HEALTHY_HEADER)).toEqual([35]);
});

test('a quoted log line does not count as a false statement, even when wrapped', () => {
  const headerWithLabel = (label: string) => () =>
    headerLines(['title', OUTAGE_LINE, `   ${label}  app: cannot`, '          undo the change', '─']);
  expect(falseStatementSeconds(headerWithLabel('log'))).toEqual([]);
  expect(falseStatementSeconds(headerWithLabel('cause'))).toEqual([10]);
});

test.each([
  ['PostgreSQL is read-only.', [21], []],
  ['It still answers, but is degraded.', [], [21]],
  ['No user impact yet. One more failure loses the quorum.', [], [21]],
  ['It may be that nobody reaches the websites.', [], []],
  ['No mail is sent or received.', [], []],
])(
  'the impact line "%s" counts as a false statement only if 20 s of user requests contradict it',
  (line, whileSucceeding, whileFailing) => {
    const headerAt = () => [OUTAGE_LINE, line];
    expect(falseStatementSeconds(headerAt)).toEqual(whileSucceeding);
    expect(falseStatementSeconds(headerAt, alwaysFails)).toEqual(whileFailing);
    expect(falseStatementSeconds(headerAt, (second) => second % 15 === 0)).toEqual([]);
  },
);

test('reporting an outage just before the first failed request is not a false statement', () => {
  expect(
    falseStatementSeconds(
      (second) => (second < 30 ? [OUTAGE_LINE] : [OUTAGE_LINE, 'Orders fail.']),
      (second) => second >= 30,
    ),
  ).toEqual([]);
});

test('an outage counts as missed once the console has been open for 20 s, with unobservable outages listed separately', () => {
  const lateOpenedTrial = stagedTrial(() => HEALTHY_HEADER, alwaysFails, { openedAtMs: 35_000 });
  expect(scoreIncident(script, lateOpenedTrial).missedOutage[0]?.atMs).toBe(55_000);
  const unobservableScript = parseScript(SCRIPT_TEXT.replace('journal, front door', 'nothing'));
  const table = incidentTable([
    scoreIncident(unobservableScript, lateOpenedTrial),
    scoreIncident(
      script,
      stagedTrial(() => HEALTHY_HEADER),
    ),
  ]);
  expect(table).toContain('something shows it | 0 of 1');
  expect(table).toContain('nothing shows it | 1 of 1');
});

test.each([
  [['   log    patroni: too many', '          clients', '─'], true, true],
  [['─', ' patroni   too many clients'], true, false],
  [['─', ' patroni ok', ' redis too many clients'], false, false],
])(
  'the score records whether the evidence that an incident script expects is on the screen and in the header: %j',
  (screen, isEvidenceOnScreen, isEvidenceInHeader) => {
    expect(
      scoreIncident(
        script,
        stagedTrial(() => [OUTAGE_LINE], alwaysFails, { screen }),
      ),
    ).toMatchObject({ isEvidenceOnScreen, isEvidenceInHeader });
  },
);

test('counts alerts before the incident or during a harmless event as needless, except recovery alerts', () => {
  const notifications = ['degraded', 'down', 'ok'].map((verdict, index) => ({
    atMs: index * 20_000,
    verdict,
    text: '',
  }));
  expect(
    scoreIncident(
      script,
      stagedTrial(() => [OUTAGE_LINE], alwaysFails, { notifications }),
    ),
  ).toMatchObject({ needless: 1, endsGreen: false });
  expect(
    scoreIncident(
      harmlessScript,
      stagedTrial(() => HEALTHY_HEADER, alwaysFails, { notifications }),
    ),
  ).toMatchObject({ needless: 2, endsGreen: true });
});

test('the benchmark ignores outage headers shown before the first healthy header, but counts all of them if the header never becomes healthy', () => {
  expect(
    lapsesOf(stagedTrial((second) => (second < 5 || second === 30 ? [OUTAGE_LINE] : HEALTHY_HEADER))),
  ).toMatchObject([{ atMs: 30_000 }]);
  expect(lapsesOf(stagedTrial(() => [OUTAGE_LINE]))).toHaveLength(60);
});

test('the timeline lists a header again when its node changes, but not when only its age changes', () => {
  const notifications = [{ atMs: 20_000, verdict: 'down', text: 'Down.' }];
  const trial = stagedTrial(
    (second) => [`✖ node0${second < 30 ? 1 : 2}, ${second} s ago`],
    (second) => second >= 12,
    { notifications },
  );
  expect(courseLines(trial, 10_000).map((line) => line.trim())).toEqual([
    '-10 s  ✖ node01, 0 s ago',
    '-10 s  (the user is served)',
    '2 s  (the user fails)',
    '10 s  (notified, down: Down.)',
    '20 s  ✖ node02, 30 s ago',
  ]);
});

test('a missed outage fails the benchmark, unless the incident script declares a "Known miss"', () => {
  const knownMissScript = parseScript(`${SCRIPT_TEXT}# Known miss: Only a log file shows it.\n`);
  const missedTrial = stagedTrial(() => HEALTHY_HEADER, alwaysFails);
  const detectedTrial = stagedTrial(() => [OUTAGE_LINE], alwaysFails);
  expect(knownMissScript.knownMiss).toBe('Only a log file shows it.');
  expect(failsIncident(scoreIncident(script, missedTrial))).toBe(true);
  expect(failsIncident(scoreIncident(knownMissScript, missedTrial))).toBe(false);
  expect(failsIncident(scoreIncident(script, detectedTrial))).toBe(false);
  expect(failsIncident(scoreIncident(parseScript(`${SCRIPT_TEXT}# Known miss:\n`), missedTrial))).toBe(true);
});

test('with a "Known delay", a missed outage fails the benchmark only if it lasts 20 s or the header ends green', () => {
  const delayedScript = parseScript(`${SCRIPT_TEXT}# Known delay: Clients must give up first.\n`);
  const reportedAt = (reportSecond: number, lastHeader: readonly string[] = [OUTAGE_LINE]) =>
    stagedTrial((second) => (second < reportSecond ? HEALTHY_HEADER : [OUTAGE_LINE]), alwaysFails, {
      screen: ['title', ...lastHeader, '─'],
    });
  expect(failsIncident(scoreIncident(script, reportedAt(35)))).toBe(true);
  expect(failsIncident(scoreIncident(delayedScript, reportedAt(35)))).toBe(false);
  expect(failsIncident(scoreIncident(delayedScript, reportedAt(45)))).toBe(true);
  expect(failsIncident(scoreIncident(delayedScript, reportedAt(35, HEALTHY_HEADER)))).toBe(true);
});

test('a header with only a notice is counted separately, neither as healthy nor as a missed outage', () => {
  const notice = [
    '? IAM logs new errors on node02.',
    'Nothing else shows a fault. The impact on users is not known.',
  ];
  const score = scoreIncident(
    script,
    stagedTrial(() => notice, alwaysFails, { screen: ['title', ...notice, '─'] }),
  );
  expect(score).toMatchObject({ missedOutage: [], endsGreen: false, endsWithNotice: true });
  expect(incidentTable([score])).toContain('| incidents that end with only a notice | 1 of 1 |');
});
