import { describe, expect, test } from 'vitest';
import { statusJson } from '../../../../src/commands/status/json.ts';
import { statusText } from '../../../../src/commands/status/text.ts';
import type { CheckTarget } from '../../../../src/model/inventory.ts';
import type { ProbeResult } from '../../../../src/model/observation.ts';
import { pattern, twoLeaders } from '../../../helpers/screen-text.ts';
import { fail, judged, pass, rounds, sick, type World, worldOf } from '../../diagnose/world.ts';

type Answers = (target: CheckTarget, atMs: number) => ProbeResult | undefined;

const seenAs = (answers?: Answers): World => rounds(rounds(worldOf(3), 3), 3, answers);
const textOf = (world: World): string => statusText(judged(world));
const jsonOf = (world: World) => JSON.parse(statusJson(judged(world)));
const lostIam: Answers = (target, atMs) => (target.service === 'iam' ? fail(atMs, 'refused') : undefined);

describe('the impact on users', () => {
  test('is listed with mitigations and with the service at which a request fails', () => {
    const text = textOf(
      seenAs((target, atMs) =>
        target.service === 'iam' || target.instance === 'chainfire@node03'
          ? fail(atMs, 'refused')
          : undefined,
      ),
    );
    expect(text).toContain(
      [
        'Impact',
        '  Cluster operations     at risk  chainfire: 2 of 3 votes, 2 needed  The Raft quorum holds (2 of 3 votes).',
        '  Configuration updates  at risk  chainfire: 2 of 3 votes, 2 needed  The Raft quorum holds (2 of 3 votes).',
        '  New VMs                lost     iam: down on all 3 nodes',
        '  API logins             lost     iam: down on all 3 nodes  Cached tokens remain valid until they expire.',
        '  New networks           lost     iam: down on all 3 nodes',
        '  New volumes            lost     iam: down on all 3 nodes',
        '  A create-VM request fails at IAM: down on all 3 nodes.',
      ].join('\n'),
    );
  });

  test('is left out while everything works, and while no check is answered', () => {
    expect(textOf(seenAs())).not.toContain('Impact');
    expect(textOf(seenAs((_target, atMs) => fail(atMs, 'timeout')))).not.toContain('Impact');
  });

  test('comes with the failing instances in columns', () => {
    const text = textOf(
      seenAs((target, atMs) =>
        ['plasmavmc@node01', 'iam@node02'].includes(target.instance) ? fail(atMs, 'refused') : undefined,
      ),
    );
    expect(text).toMatch(/Failing\n {2}iam@node02 {8}down {2}\S.*\n {2}plasmavmc@node01 {2}down {2}\S/u);
  });

  test('is in the JSON output, also while everything works', () => {
    const lost = jsonOf(seenAs(lostIam));
    expect(lost.schema).toBe(1);
    expect(lost.capabilities).toHaveLength(13);
    expect(lost.capabilities.find((one: { id: string }) => one.id === 'authentication')).toEqual({
      id: 'authentication',
      title: 'API logins',
      state: 'lost',
      because: ['iam'],
      causes: [{ service: 'iam', message: 'down on all 3 nodes' }],
      mitigation: 'Cached tokens remain valid until they expire',
    });
    expect(lost.path).toMatchObject({
      state: 'dead',
      diesAt: 'iam',
      sentence: 'A create-VM request fails at IAM: down on all 3 nodes.',
      meanwhile: [{ service: 'iam', text: 'Cached tokens remain valid until they expire' }],
    });
    expect(lost.path.hops[1]).toEqual({
      from: 'fiberlb',
      to: 'iam',
      kind: 'forward',
      label: 'Forward to',
      state: 'dead',
      why: 'down on all 3 nodes',
      reached: true,
    });
    expect(jsonOf(seenAs()).path).toMatchObject({ state: 'passes', behind: [], meanwhile: [] });
  });
});

describe('next steps', () => {
  test('include what a next step fixes and why', () => {
    const world = seenAs((target, atMs) => (target.node === 'node02' ? fail(atMs, 'timeout') : undefined));
    expect(textOf(world)).toMatch(
      /\nNext\n {2}1 {2}check power and network of node02 {2}manual {2}no answer to any check\n/u,
    );
    expect(jsonOf(world).next).toMatchObject([
      {
        message: 'check power and network of node02',
        nodes: ['node02'],
        regains: [],
        lastResort: false,
      },
    ]);
  });

  test('are left out when there are none', () => {
    expect(textOf(seenAs())).not.toMatch(/Next/u);
    expect(jsonOf(seenAs())).toMatchObject({ next: [] });
  });
});

test('two leaders are listed as failing, in the text and in the counts', () => {
  const split = seenAs((target, atMs) =>
    target.instance === 'chainfire@node03' ? pass(target, atMs, { raft: 'leader' }) : undefined,
  );
  const text = textOf(split);
  expect(text).toMatch(
    pattern`chainfire {2,}down {2,}${twoLeaders('node01', 'node03')} {2,}degraded {2,}ok {2,}degraded`,
  );
  expect(text).toContain(`  chainfire@node01  degraded  ${twoLeaders('node01', 'node03')}`);
  const { verdict, counts, instances } = jsonOf(split);
  expect(verdict).toBe('down');
  expect(counts).toMatchObject({ ok: instances.length - 2, degraded: 2 });
});

describe('causes', () => {
  const world = seenAs((target, atMs) =>
    target.service === 'chainfire' && target.node !== 'node01' ? fail(atMs, 'refused') : undefined,
  );

  test('are shown with the symptoms that they explain', () => {
    const lost = rounds(world, 3, (target, atMs) => {
      if (target.instance === 'chainfire@node01') return sick(atMs, { raft: 'candidate' });
      if (target.service === 'chainfire') return fail(atMs, 'refused');
      return target.service === 'flaredb' ? sick(atMs, { chainfire: 'disconnected' }) : undefined;
    });
    expect(textOf(lost)).toContain(
      [
        'Causes',
        '  chainfire on node02, node03: refused, began 11 s ago, ± 1 s',
        '    affects 4 instances: chainfire@node01, flaredb on 3 nodes',
        '    symptom to cause: chainfire@node01: 503 no leader <- chainfire: 1 of 3 votes, 2 needed <- chainfire on node02, node03: refused',
      ].join('\n'),
    );
  });

  test('are in the JSON output under stable names', () => {
    const json = jsonOf(world);
    expect(Object.keys(json.causes[0]).sort()).toEqual(
      'causedBy chain changed clues explains grade id kind nodes services sinceMs subjects summary verdict where why'.split(
        ' ',
      ),
    );
    expect(json.causes[0]).toMatchObject({
      kind: 'unhealthy',
      subjects: ['chainfire@node02', 'chainfire@node03'],
    });
  });

  test('and contradictions are left out of the text when there are none', () => {
    expect(textOf(seenAs())).not.toMatch(/Causes|Contradictions/u);
  });
});
