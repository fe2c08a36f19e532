/** Tests the wording and the formats of a report. The values behind it are tested with the history of an incident. */

import { describe, expect, it } from 'vitest';
import { type Incident, withOperatorActions } from '../../../../src/history/incident/incident.ts';
import { PALETTES } from '../../../../src/hooks/screen/palettes.ts';
import type { JournalEvent } from '../../../../src/logs/log-types.ts';
import type { TimeZone } from '../../../../src/model/text/time-zone.ts';
import { type Block, toHtml, toMarkdown } from '../../../../src/views/report/document.ts';
import { reportBlocks } from '../../../../src/views/report/report.ts';
import {
  HEALTHY_PHASE,
  incidentOf,
  QUORUM_MAJORITY,
  refusingPhase,
  restartAction,
  timeAtSecond,
} from '../../history/incident/scenario.ts';

const changes = [{ kind: 'file', path: '/etc/chainfire.toml', atMs: timeAtSecond(10) }] as const;
/** novanet fails on node01 for 20 s. Then chainfire loses its quorum for 60 s, until mara restarts a member. */
const outage = withOperatorActions(
  incidentOf(
    HEALTHY_PHASE,
    refusingPhase(20, 'novanet@node01'),
    { ...refusingPhase(60, ...QUORUM_MAJORITY), log: 'bad magic', changes },
    HEALTHY_PHASE,
  ),
  [restartAction('chainfire@node02', 94, { reason: 'no | <b>votes</b>' })],
);

const blocksOf = (incident: Incident = outage, zone: TimeZone = 0): readonly Block[] =>
  reportBlocks('Report', [{ incident, news: [], evidence: [], screens: [] }], zone);
const markdownOf = (incident: Incident, zone?: TimeZone): string => toMarkdown(blocksOf(incident, zone));

describe('an incident report', () => {
  it('the report of an outage has sections for impact, cause, changes, timeline, actions and open questions', () => {
    expect(markdownOf(outage)).toMatchInlineSnapshot(`
      "# Report

      plasmatop wrote this first draft from its recording. Check it, and answer the open questions. All times are in UTC.

      ## Chainfire has lost its quorum: 1 of 3 votes, 2 needed.

      Impact at the worst moment: New VMs, new networks and new volumes fail. Running VMs are not affected.

      The incident lasted 58 s, from 20:54:04 to 20:55:02.

      | milestone | time |
      | --- | --- |
      | First known action | 20:54:54, after 50 s |
      | Cluster healthy again | 20:55:02, after 58 s |

      Overview

          cluster       ────────────────▒▒▒▒▒▒▒▒▒▒▒▒▒▒███████████████████████████████████████████─────────────
          novanet       ────────────────▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒─────────────
          chainfire     ──────────────────────────────███████████████████████████████████████████─────────────
          flaredb       ──────────────────────────────▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒─────────────
          iam           ──────────────────────────────▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒─────────────
          plasmavmc     ──────────────────────────────▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒─────────────
          flashdns      ──────────────────────────────▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒─────────────
          fiberlb       ──────────────────────────────▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒─────────────
          lightningstor ──────────────────────────────▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒─────────────
          k8shost       ──────────────────────────────▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒▒─────────────
          changes            ◆
          actions                                                                          ▲
                        └20:53:22     └20:53:41     └20:54:00     └20:54:19     └20:54:38     └20:54:58

          █ down  ▒ degraded  ─ ok  ◆ change  ▲ action

      ### Impact on users

      | what | impact | from | to | duration |
      | --- | --- | --- | --- | --- |
      | Cluster operations | did not work | 20:54:04 | 20:55:02 | 58 s |
      | Configuration updates | did not work | 20:54:04 | 20:55:02 | 58 s |
      | New VMs | did not work | 20:54:04 | 20:55:02 | 58 s |
      | New networks | did not work | 20:54:04 | 20:55:02 | 58 s |
      | New volumes | did not work | 20:54:04 | 20:55:02 | 58 s |

      ### Cause

      The cause is not known. The following is only a symptom.

      chainfire on node02, node03: refused. The fault began between 20:54:00 and 20:54:03.

      Log: bad magic

      Last change: chainfire.toml changed 32 s before, on node02

      | began | other fault |
      | --- | --- |
      | between 20:53:40 and 20:53:43 | novanet on node01: refused. |

      ### What changed

      node02 reported these changes, starting 60 minutes before the fault. The journal of node02 was unreadable, so boots, reloads and sudo are missing.

      | time | node | change |
      | --- | --- | --- |
      | 20:53:30 | node02 | chainfire.toml changed |

      ### Timeline

      | time | event |
      | --- | --- |
      | 20:53:22 | All 9 services on 3 nodes are healthy. |
      | 20:53:44 | Detected: novanet on node01: refused. |
      | 20:53:44 | NovaNET is down on node01: refused. |
      | 20:54:02 | Resolved: novanet on node01: refused. |
      | 20:54:04 | Detected: chainfire on node02, node03: refused. |
      | 20:54:04 | Chainfire has lost its quorum: 1 of 3 votes, 2 needed. |
      | 20:54:54 | Action: restart chainfire@node02, by mara |
      | 20:55:00 | Result of restart chainfire@node02: done |
      | 20:55:02 | Resolved: chainfire on node02, node03: refused. |
      | 20:55:02 | All 9 services on 3 nodes are healthy. |

      ### Actions

      | time | who | action | reason | result |
      | --- | --- | --- | --- | --- |
      | 20:54:54 | mara | restart chainfire@node02 | no \\| \\<b\\>votes\\</b\\> | recovered in 6 s |

      ## Open questions

      More actions may be in the audit log of another host or account, or in the sudo log of a node.

      ### Why did it happen?

      ### What would have shown it earlier?

      ### What do we change, who does it, and by when?
      "
    `);
  });

  it('when the recording misses parts of an outage, the report gives the duration as "at least …"', () => {
    const down = refusingPhase(20, ...QUORUM_MAJORITY);
    const text = markdownOf(incidentOf(down, { seconds: 600, isUnrecorded: true }, down));
    expect(text).toContain('The fault began before the recording.');
    expect(text).toMatch(/Nothing was recorded until [\d:]+\./u);
    expect(text).toMatch(/lasted at least .* had not ended at/u);
    expect(text).toMatch(/^\| New VMs .* at least 3\d s in 2 periods \|$/mu);
  });

  it('an incident report lists a recurring headline once, and omits a headline that lasted a few seconds', () => {
    const episode = [refusingPhase(20, 'iam@node01'), HEALTHY_PHASE];
    const text = markdownOf(
      incidentOf(
        HEALTHY_PHASE,
        ...episode,
        ...episode,
        ...episode,
        refusingPhase(4, 'novanet@node01'),
        HEALTHY_PHASE,
      ),
    );
    expect(text.match(/^\| [\d:]+ \| IAM is down.*$/gmu)).toEqual([
      expect.stringContaining('(3 times until'),
    ]);
    expect(text).not.toContain('NovaNET');
  });

  it('an incident report does not claim that the instances of an unreachable node failed', () => {
    const textWith = (hidesInstances: boolean): string =>
      markdownOf({
        ...outage,
        faults: outage.faults.map((fault) => ({ ...fault, hidesInstances, affected: ['iam@node01'] })),
      });
    expect(textWith(true)).toContain('The state of iam@node01 was unknown.');
    expect(textWith(false)).toContain('The fault also affected iam@node01.');
  });

  it('a rollout that began just before a fault is named in the report, but its steps do not count as the "First known action"', () => {
    const rollout = restartAction('chainfire on 2 nodes', 38, { targets: QUORUM_MAJORITY });
    const steps = QUORUM_MAJORITY.map((target, index) =>
      restartAction(target, 38 + 8 * index, { partOf: rollout.id }),
    );
    const text = markdownOf(withOperatorActions(outage, [rollout, ...steps]));
    expect(text.match(/(?<=just before: ).*/gu)).toEqual(['restart chainfire on 2 nodes, by mara.']);
    expect(text).toContain('| First known action | none |');
  });

  const reportOf = (...incidents: readonly Incident[]): string =>
    toMarkdown(
      reportBlocks(
        'Report',
        incidents.map((incident) => ({ incident, news: [], evidence: [], screens: [] })),
        0,
      ),
    );

  /** iam is down on node01 from about second 22 to second 32. */
  const interruption = incidentOf(HEALTHY_PHASE, refusingPhase(10, 'iam@node01'), HEALTHY_PHASE);
  const restartAt = (seconds: number, outcome = 'done') =>
    restartAction('iam on 2 nodes', seconds, {
      end: { atMs: timeAtSecond(seconds + 15), outcome, detail: '2 of 2' },
    });

  it('the interruptions of a planned restart are one row of the report, and no incidents', () => {
    const planned = withOperatorActions(interruption, [restartAt(19)]);
    const text = reportOf(planned, planned);
    expect(text).toContain('has no incident');
    expect(text.match(/^\| [\d:]+ \|.*$/gmu)).toEqual([
      expect.stringMatching(/restart iam on 2 nodes, by mara \| \d+ s \| IAM is down on node01.*2 of 2/u),
    ]);
  });

  it.each([
    ['began after the fault', interruption, restartAt(29)],
    ['failed', interruption, restartAt(19, 'failed')],
    ['was a stop', interruption, { ...restartAt(19), verb: 'stop' }],
    [
      'was followed by a long outage',
      incidentOf(HEALTHY_PHASE, refusingPhase(90, 'iam@node01'), HEALTHY_PHASE),
      restartAt(19),
    ],
  ])('a fault is reported as an incident if the action during it %s', (_, incident, action) => {
    const text = reportOf(withOperatorActions(incident, [action]));
    expect(text).toContain('The incident lasted');
    expect(text).not.toContain('Planned');
  });

  it('a report of several incidents lists each change once, and asks its questions once', () => {
    const text = reportOf(outage, outage);
    expect(text.match(/\| chainfire\.toml changed \|/gu)).toHaveLength(1);
    expect(text.match(/Why did it happen/gu)).toHaveLength(1);
  });

  it('an incident report adds UTC offsets to local times that occur twice at the end of summer time', () => {
    const reportForPeriod = (from: string, to: string): string => {
      const period = { fromMs: Date.parse(from), toMs: Date.parse(to) };
      return markdownOf({ ...outage, ...period, faults: [], changes: [] }, 'Europe/Berlin');
    };
    expect(reportForPeriod('2026-10-25T00:30Z', '2026-10-25T01:30Z')).toContain(
      'from 02:30:00 UTC+2 to 02:30:00 UTC+1.',
    );
    expect(reportForPeriod('2026-10-25T01:10Z', '2026-10-25T01:20Z')).toContain(
      'from 02:10:00 UTC+1 to 02:20:00 UTC+1.',
    );
    expect(reportForPeriod('2026-10-25T03:10Z', '2026-10-25T03:20Z')).toContain('from 04:10:00 to 04:20:00.');
  });

  it('an incident report lists failures and recoveries found in the journals, and names nodes with unreadable journals', () => {
    const event = (service: string, seconds: number, change: 'started' | 'failed'): JournalEvent => ({
      seq: seconds,
      atMs: timeAtSecond(seconds),
      subject: { kind: 'instance', service, node: 'node02' },
      from: undefined,
      to: change === 'started' ? 'ok' : 'down',
      reason: '',
      isFromJournal: true,
      change,
      description: change,
    });
    const events = [
      event('iam', 1, 'started'),
      event('novanet', 2, 'started'),
      event('iam', 3, 'failed'),
      event('iam', 4, 'started'),
    ];
    const text = toMarkdown(reportBlocks('', [], 0, { events, unreadable: ['node03'] }));
    expect(text.match(/\w+@node02 \| \w+/gu)).toEqual(['iam@node02 | failed', 'iam@node02 | started']);
    expect(text).toMatch(/^## Times without a recording\n\n.*The journal of node03 could not be read/mu);
  });

  it('an incident report escapes markup from operators in Markdown and in HTML', () => {
    expect(toMarkdown(blocksOf())).toContain('no \\| \\<b\\>votes\\</b\\>');
    const html = toHtml('A & B', blocksOf());
    expect(html).toContain('no | &lt;b&gt;votes&lt;/b&gt;');
    expect(html).toContain('<title>A &amp; B</title>');
    expect(html).not.toMatch(/<script|<b>/u);
  });

  it('an incident report labels each cell of a wide HTML table with its heading, for narrow screens', () => {
    const html = toHtml('', blocksOf());
    expect(html).toMatch(/<table class="wide">(?:(?!<\/table>).)*<td data-head="who">mara<\/td>/su);
    expect(html).toContain('<table><thead>\n<tr><th>time</th>');
  });

  it('an incident report embeds a screenshot as coloured SVG with an aria-label in HTML, and as text in Markdown', () => {
    const lines = [[{ text: '✖ <down>', columns: 8, fill: PALETTES['colour-blind'].hues.down[0] }], []];
    const screen: Block = {
      kind: 'screen',
      title: '03:10:00',
      screen: { lines, narrow: lines, spoken: ['It is "down"', 'Really.'] },
    };
    const html = toHtml('', [screen]);
    expect(html).toContain('aria-label="It is &quot;down&quot;. Really."');
    expect(html).toMatch(
      new RegExp(
        `<text [^>]*fill="${PALETTES['colour-blind'].hues.down[0]}"[^>]*>✖ &lt;down&gt;</text>`,
        'u',
      ),
    );
    expect(toMarkdown([screen])).toBe('03:10:00\n\n    ✖ <down>\n');
  });
});
