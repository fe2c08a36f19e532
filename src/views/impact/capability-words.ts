/** Puts the state of capabilities into words that fit their columns. */
import { capabilityWord } from '../../diagnose/impact/capabilities.ts';
import type { CapabilityState, CapabilityStatus, Verdict, Wording } from '../../model/cluster.ts';
import type { ServiceName } from '../../model/topology.ts';
import { firstFitting } from '../text.ts';
import { capabilityVerdict } from '../verdict-words.ts';

type TitleOf = (service: ServiceName) => string;

const versions = ({ words, brief, least }: Wording): readonly string[] => [words, brief, least];

export const becauseText = ({ causes }: CapabilityState, titleOf: TitleOf, columns: number): string => {
  const [first] = causes;
  if (first === undefined) return '';
  const all = (words: keyof Wording): string =>
    causes.map((cause) => `${titleOf(cause.service)}: ${cause[words]}`).join(' · ');
  const alone = versions(first).map((words) => `${titleOf(first.service)}: ${words}`);
  const more = causes.length === 1 ? '' : ` +${causes.length - 1}`;
  return firstFitting(
    [all('words'), all('brief'), ...alone.map((words) => `${words}${more}`), ...alone],
    columns,
  );
};

export const helpWords = ({ mitigation }: CapabilityState, columns: number): string =>
  mitigation === undefined ? '' : firstFitting(versions(mitigation), columns);

/** States that need no explanation: their capabilities are combined in one paragraph per state. */
const FOLDED: readonly CapabilityStatus[] = ['starting', 'unknown', 'works'];

/** The affected capabilities, which have a row each, and the titles of the others by their state. */
export const foldCapabilities = (capabilities: readonly CapabilityState[]) => ({
  affected: capabilities.filter(({ state }) => !FOLDED.includes(state)),
  folded: FOLDED.map((status) => ({
    status,
    titles: capabilities.flatMap(({ state, title }) => (state === status ? title : [])).join(', '),
  })).filter(({ titles }) => titles !== ''),
});

const SHORT_ORDER: readonly CapabilityStatus[] = ['lost', 'degraded', 'starting', 'at-risk', 'unknown'];

/** "5 lost, 1 at risk, 7 work", and the verdict of the worst. */
export const capabilitySummary = (
  capabilities: readonly CapabilityState[],
): { readonly verdict: Verdict; readonly text: string } => {
  const count = (state: CapabilityStatus): number => capabilities.filter((one) => one.state === state).length;
  const states = SHORT_ORDER.filter((state) => count(state) > 0);
  const works = count('works');
  const parts = [
    ...states.map((state) => `${count(state)} ${capabilityWord(state)}`),
    ...(works === 0 ? [] : [`${works} work`]),
  ];
  return {
    verdict: capabilityVerdict(states[0] ?? 'works'),
    text: states.length === 0 ? `All ${works} capabilities work.` : parts.join(', '),
  };
};
