/**
 * Checks that the console's detail pages show each fact of the reference document for PlasmaCloud, the built-in
 * topology. reference-facts.ts lists the facts. The whole program runs against the simulated demo cluster in virtual
 * time.
 */
import { describe, expect, it } from 'vitest';
import { HEALTHY, LOST_QUORUM } from '../helpers/screen-text.ts';
import { openSimulated, type Screen } from './harness/simulated.ts';
import {
  BOOT_ORDER,
  FLOW,
  JOIN_UNIT,
  LEVELS,
  MITIGATIONS,
  SERVICES,
  type ServiceFacts,
} from './reference-facts.ts';

/** Every page fits a terminal of this height. */
const TALL_TERMINAL = { columns: 80, rows: 130 };

/** A text without its layout: the words, with single spaces between them. */
const normalizedText = (...parts: readonly (string | undefined)[]): string =>
  parts
    .join(' ')
    .split(/[\s·]+/u)
    .filter(Boolean)
    .join(' ');

/** The sections of the open page by their titles. The part above the first section has the title of the page. */
const sectionsOf = (screen: string): Readonly<Record<string, string>> => {
  const [, page = ''] = screen.split(/^─.*$/mu);
  const sections = page
    .split(/^ (?=\S)/mu)
    .slice(1)
    .map((section) => section.split('\n'));
  return Object.fromEntries(
    sections.map(([title, ...lines]) => [normalizedText(title), normalizedText(...lines)]),
  );
};

/** Moves the cursor from the first row to the row with this text, and returns the sections of that row's page. */
const pageOf = async (screen: Screen, rowText: string) => {
  const isRowSelected = () =>
    screen
      .text()
      .split('\n')
      .some((line) => line.includes('❯') && line.includes(rowText));
  await screen.press('g', 'k');
  for (let row = 0; row < 20 && !isRowSelected(); row += 1) await screen.press('j');
  const page = await screen.press('enter');
  await screen.press('esc');
  await screen.until('❯');
  return sectionsOf(page);
};

/** A label with its values, or an empty string if there are no values. */
const field = (label: string, ...values: readonly (string | undefined)[]): string =>
  normalizedText(...values) && normalizedText(label, ...values);

const dependenciesText = ({ title, requires = [], wants = [], after }: ServiceFacts): string => {
  const name = title.toLowerCase();
  const dependants = SERVICES.flatMap((other) =>
    (['requires', 'wants'] as const).flatMap((relation) =>
      other[relation]?.includes(name)
        ? `● ${other.title.toLowerCase()} (${relation === 'wants' ? 'Wants' : 'Requires'}=)`
        : [],
    ),
  );
  return normalizedText(
    field(
      'depends on',
      ...requires.map((one) => `● ${one} (Requires=)`),
      ...wants.map((one) => `● ${one} (Wants=)`),
    ),
    field('comes after', ...after),
    field('dependants', ...dependants),
  );
};

const aboutText = (facts: ServiceFacts): string =>
  normalizedText(
    facts.purpose,
    facts.critical === undefined ? '' : `critical yes: ${facts.critical}`,
    `unit ${facts.title.toLowerCase()}.service, type ${facts.type}`,
    field('ports', ...facts.ports),
    facts.mitigations.includes('Raft quorum (3/5)') ? 'quorum the documentation requires 3 of 5 members' : '',
    field('data', facts.data),
    `start time expected to be about ${facts.start}`,
    field('stores in', facts.backend),
  );

const failureText = (facts: ServiceFacts, failure: 'one node' | 'quorum' | 'everywhere'): string => {
  const rows = [
    ...facts.impact,
    facts.hasDerivedImpact ? '✗ New VMs fail (derived from the request flow)' : '',
  ];
  const mitigations = facts.mitigations.map((keyword) => MITIGATIONS[keyword]);
  return normalizedText(
    failure === (facts.isImpactPerNode ? 'one node' : 'everywhere')
      ? normalizedText(...rows)
          .replaceAll('✗', 'lost')
          .replaceAll('⚠', 'degraded')
          .replaceAll('✓', 'works')
      : '',
    field('mitigation', ...mitigations.flatMap(([when, text]) => (when === failure ? `${text}.` : []))),
  );
};

const flowText = ({ title }: ServiceFacts): string => {
  const arriving = FLOW.filter(({ to }) => to === title);
  const leaving = FLOW.filter(({ from }) => from === title);
  return normalizedText(
    field('role', ...arriving.map(({ role }) => role)),
    field('comes from', ...arriving.map(({ from, text, role }) => role && `${from}: ${text}`)),
    field('called by', ...arriving.map(({ from, text, role }) => (role ? '' : `${from}: ${text}`))),
    field('calls', ...leaving.map(({ to, text, role }) => (role ? '' : `${to}: ${text}`))),
    field('goes on to', ...leaving.map(({ to, text, role }) => role && `${to}: ${text}`)),
  );
};

/** The whole text of each section that the document determines. It is empty if the section must be absent. */
const expectedSections = (facts: ServiceFacts): Readonly<Record<string, string>> => ({
  Dependencies: dependenciesText(facts),
  [facts.endpoints.length === 1 ? 'Health check' : 'Health checks']: normalizedText(
    ...facts.endpoints.map(([request, ...response]) =>
      normalizedText('request', request, 'expects', ...response),
    ),
  ),
  [`When ${facts.title} fails on one node`]: failureText(facts, 'one node'),
  [`When ${facts.title} loses a member but keeps its quorum`]: failureText(facts, 'quorum'),
  [`When ${facts.title} fails everywhere`]: failureText(facts, 'everywhere'),
  'In a create-VM request': flowText(facts),
  [`About ${facts.title}`]: aboutText(facts),
  'Documented unit file': normalizedText(facts.unitFile),
});

describe('documented facts on the screen', () => {
  it.each(SERVICES)(
    'the page of a service shows the facts of the reference document: $title',
    async (facts) => {
      const { screen } = await openSimulated(TALL_TERMINAL);
      const sections = await pageOf(screen, facts.title.toLowerCase());
      const expected = expectedSections(facts);
      const displayed = Object.fromEntries(
        Object.keys(expected).map((title) => [title, sections[title] ?? '']),
      );
      expect(displayed).toEqual(expected);
      const level = LEVELS.find(({ number }) => number === facts.level);
      expect(sections[`${facts.title} ● ok`]).toContain(
        `name ${facts.longName} level ${facts.level} ${level?.title}`,
      );
    },
  );

  it('the page of each service level shows the documented description', async () => {
    const { screen } = await openSimulated(TALL_TERMINAL);
    for (const { number, title, description } of LEVELS) {
      const sections = await pageOf(screen, `Level ${number}`);
      expect(sections[`Level ${number}: ${title} ● ok`]).toBe(description);
    }
  });

  it('the node page shows the documented boot order, and the page of the join step shows the documented unit file', async () => {
    const { screen } = await openSimulated(TALL_TERMINAL);
    await screen.press('2');
    expect((await pageOf(screen, 'node01'))['Boot order']).toBe(normalizedText(...BOOT_ORDER.flat()));
    await screen.press('5', 'enter');
    expect((await pageOf(screen, 'chainfire-cluster-join'))['Documented unit file']).toBe(
      normalizedText(JOIN_UNIT),
    );
  });
});

it.each([
  { service: 'flaredb', join: 'chainfire-cluster-join' },
  { service: 'iam', join: 'flaredb-cluster-join' },
])('starts $service only after $join in a first boot', async ({ service, join }) => {
  const { screen, world } = await openSimulated({ scenario: 'first-boot', speed: 4, columns: 80, rows: 24 });
  await screen.until(HEALTHY);
  for (const { manager } of world.nodes()) {
    const joinedMs = manager?.unit(`${join}.service`)?.activeEnterMs ?? Infinity;
    expect(manager?.unit(`${service}.service`)?.processStartedMs).toBeGreaterThanOrEqual(joinedMs);
  }
});

it('the impact view labels a lost capability "derived" only if the reference document does not state the loss', async () => {
  const { screen, onNode } = await openSimulated();
  for (const node of ['node01', 'node02', 'node03']) await onNode(node, 'sudo systemctl stop novanet');
  await screen.press(':', 'impact', 'enter');
  const text = await screen.until(/New VMs +lost +NovaNET: .*\(derived\)/u);
  expect(text).toMatch(/New networks +lost +NovaNET: down on all 3 nodes {2}/u);
});

it('a lost chainfire quorum shows "needs chainfire" on all application services, and failing requests', async () => {
  const { screen, onNode, run } = await openSimulated({ hasRoutine: true, columns: 80, rows: 24 });
  for (const node of ['node02', 'node03']) await onNode(node, 'sudo systemctl stop chainfire');
  const text = await screen.until(LOST_QUORUM);
  const applications = SERVICES.filter(({ level }) => level === 3).map(({ title }) => title.toLowerCase());
  for (const name of applications) expect(text).toMatch(new RegExp(`${name} .*◐ needs chainfire`, 'u'));
  await screen.until(/100 % of requests fail/u);

  // Nothing was observed on these instances, so they have no events, and what they do is not claimed to fail.
  expect(await screen.press('4')).not.toContain('no access to configuration');
  const { stdout } = await run('status');
  expect(stdout).not.toMatch(/DNS lookups|plasmavmc@/u);

  for (const node of ['node02', 'node03']) await onNode(node, 'sudo systemctl start multi-user.target');
  await screen.until(HEALTHY);
});
