/** Renders what the topology knows about a service, together with its state: dependencies, impact, mitigations. */

import { concurrentLeadersOf } from '../../core/health/split.ts';
import { capabilityWord } from '../../core/impact/words.ts';
import type { ClusterState, QuorumFault, ServiceState } from '../../core/model/cluster.ts';
import type { Service, Topology } from '../../core/model/topology.ts';
import { concurrentLeadersText } from '../../core/reason/group-text.ts';
import { reasonText } from '../../core/reason/text.ts';
import { sentenceList } from '../../core/text/durations.ts';
import { type Dependency, dependenciesOf, dependentsOf } from '../../core/topology/graph.ts';
import { unitNames } from '../../core/topology/service-units.ts';
import { type AppState, shown } from '../../store/state.ts';
import { field, type Line, spacer, span } from '../paint.ts';
import type { Theme } from '../theme.ts';
import { labelled, labelledItems, labelledLine, paragraph, section } from './page.ts';

/** From this width on, the reason of an unhealthy neighbour is shown beside it. */
const REASONS_FROM_COLUMNS = 60;
/** Width of "degraded" and two blanks. */
const SEVERITY_COLUMNS = 10;

const relation = (
  cluster: ClusterState,
  label: string,
  list: readonly Dependency[],
  isWide: boolean,
  theme: Theme,
): readonly Line[] =>
  list.map(({ service, by }, index) => {
    const state = cluster.services.get(service);
    const verdict = state?.verdict ?? 'unknown';
    return labelledLine(index === 0 ? label : '', [
      span(theme.glyph(verdict), verdict),
      spacer(1),
      span(service.padEnd(14)),
      span(by, by === 'wants' ? 'faint' : 'plain'),
      ...(isWide && state !== undefined && verdict !== 'ok'
        ? [spacer(2), span(reasonText(state.reason) || verdict, verdict)]
        : []),
    ]);
  });

/** What the service needs and what needs it, with hard and soft dependencies marked. */
export const relationSection = (
  state: AppState,
  service: Service,
  columns: number,
  theme: Theme,
): readonly Line[] => {
  const { cluster } = shown(state);
  const needs = dependenciesOf(state.topology, service.name);
  const neededBy = dependentsOf(state.topology, service.name);
  if (needs.length + neededBy.length === 0) return [];
  return [
    ...section('Depends'),
    ...relation(cluster, 'needs', needs, columns >= REASONS_FROM_COLUMNS, theme),
    ...relation(cluster, 'needed by', neededBy, columns >= REASONS_FROM_COLUMNS, theme),
  ];
};

/** What a failure would mean for users. It is plain text, because marks and colours show the current state. */
export const impactSection = (service: Service, columns: number): readonly Line[] =>
  service.impact.length + service.mitigations.length === 0
    ? []
    : [
        ...section(
          `When ${service.title} fails ${service.impact.some((row) => row.perNode) ? 'on a node' : 'everywhere'}`,
        ),
        ...service.impact.map(
          (row): Line => [
            spacer(2),
            field(capabilityWord(row.severity), SEVERITY_COLUMNS, 'faint'),
            span(row.text),
          ],
        ),
        ...labelledItems(
          'mitigation',
          service.mitigations.map(({ text }) => text),
          columns,
        ),
      ];

const faultText = (fault: QuorumFault): string => {
  switch (fault.kind) {
    case 'no-leader':
      return 'no leader';
    case 'two-leaders':
      return concurrentLeadersText(fault.nodes);
    case 'size-disagreement':
      return `members see different sizes: ${[...fault.sizes].map(([node, size]) => `${node} ${size}`).join(', ')}`;
    case 'beyond-inventory':
      return `${fault.size} members have a vote, ${fault.watched} of them in this inventory`;
    case 'leader-elsewhere':
      return 'these members follow a leader that is not in this inventory';
    default:
      return fault satisfies never;
  }
};

/** Votes, leader and faults of a quorum service; nothing for the others. */
export const quorumSection = (service: ServiceState, columns: number): readonly Line[] => {
  const { quorum } = service;
  if (quorum === undefined) return [];
  const isLost = quorum.standing === 'lost';
  const concurrentLeaders = concurrentLeadersOf(service);
  const isSplit = concurrentLeaders.length > 0 && !isLost;
  const votes = `${quorum.votes} of ${quorum.expected} votes, ${quorum.needed} needed`;
  return [
    ...section('Quorum'),
    // Members do not report which leader a follower votes for, so the sum of the votes may belong to neither side.
    ...(isSplit
      ? labelled(
          'disputed',
          `${quorum.votes} of ${quorum.expected} votes, but not from one cluster`,
          columns,
          'down',
        )
      : labelled(quorum.standing, votes, columns, isLost ? 'down' : 'plain')),
    ...labelled('leader', isSplit ? sentenceList(concurrentLeaders) : (quorum.leader ?? 'none'), columns),
    ...labelled('no vote', quorum.voteless?.join(', ') ?? '', columns),
    ...quorum.faults.flatMap((fault) =>
      fault.kind === 'beyond-inventory' || fault.kind === 'leader-elsewhere'
        ? labelled('size', faultText(fault), columns)
        : labelled('fault', faultText(fault), columns, 'down'),
    ),
  ];
};

/** The purpose of the service, and its fixed properties from the topology. */
export const topologySection = (
  service: Service,
  { isFound }: Pick<Topology, 'isFound'>,
  columns: number,
): readonly Line[] => [
  ...section(`About ${service.title}`),
  ...(service.purpose === '' ? [] : paragraph(service.purpose, columns)),
  ...labelled(
    'source',
    isFound ? 'found on the nodes, partly guessed; plasmatop discover writes a file to correct' : '',
    columns,
  ),
  ...labelled('critical', service.critical.value ? (service.critical.why ?? 'yes') : 'no', columns),
  ...labelled(
    'unit',
    [...unitNames(service), ...(service.type ? [`type ${service.type}`] : [])].join(', '),
    columns,
  ),
  ...labelledItems(
    'ports',
    service.ports.map((port) => `${port.port}/${port.protocol} ${port.name}`),
    columns,
  ),
  ...labelled('data', service.dataDir ?? '', columns),
  ...labelled(
    'starts in',
    `about ${Math.round(service.startMs / 1000)} s${service.startAfter === undefined ? '' : ` after ${service.startAfter}`}`,
    columns,
  ),
  ...labelled(
    'stores in',
    service.backend === undefined ? '' : `${service.backend.service}: ${service.backend.stores}`,
    columns,
  ),
];
