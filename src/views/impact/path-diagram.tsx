/**
 * Draws the path of a request from top to bottom. A stage is a service to which the request is forwarded. The calls
 * that a stage makes to other services stand at its right.
 */

import { Fragment } from 'react';
import type { PathHop, RequestPath } from '../../diagnose/impact/request-path.ts';
import { useServiceTitle } from '../../hooks/use-service-title.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { Label, Span, Spans } from '../parts/text.tsx';
import { width } from '../text.ts';

/** The share of a row that a stage takes if it makes calls. */
const STAGE_SHARE = 0.48;
/** The columns before the name of a stage: two for the line, one for the status glyph, and a gap after each. */
const NAME_INDENT = 5;
/** The one-column gaps after the name of a stage and after its text. */
const GAP_COLUMNS = 2;

const lineTone = ({ reached }: PathHop) => (reached ? 'plain' : 'faint');

type HopProps = {
  readonly hop: PathHop;
  /** The receiver's role in the request. The reason for a failure replaces it. */
  readonly purpose: string;
  readonly nameColumns: number;
  readonly textColumns?: number;
};

/** The receiver of a hop: its status glyph, its name, and its purpose or fault. */
const Receiver = ({
  hop: { hop, state, verdict, why, reached },
  purpose,
  nameColumns,
  textColumns,
}: HopProps) => {
  const { glyph, symbols } = useTheme();
  const titleOf = useServiceTitle();
  const isWatched = state !== 'unwatched';
  const nameTone = hop.kind === 'forward' ? 'strong' : 'plain';
  return (
    <>
      <Span tone={isWatched ? verdict : 'faint'} gap={1} text={isWatched ? glyph(verdict) : symbols.dot} />
      <Span tone={reached ? nameTone : 'faint'} width={nameColumns} gap={1} text={titleOf(hop.to)} />
      <Span
        tone={why === '' ? 'faint' : verdict}
        width={textColumns}
        gap={textColumns === undefined ? 0 : 1}
        text={why || purpose}
      />
    </>
  );
};

type Props = { readonly path: RequestPath; readonly hasLabels: boolean };

/** Draws each stage with its calls. With `hasLabels`, a row before it has the label and the port of its hop. */
export const PathDiagram = ({ path, hasLabels }: Props) => {
  const { branch, corners, arrow } = useTheme().symbols;
  const titleOf = useServiceTitle();
  const stageColumns = Math.floor(useViewport().columns * STAGE_SHARE);
  const { forward: stages = [], call: calls = [] } = Object.groupBy(path.hops, ({ hop }) => hop.kind);
  const maxNameWidth = (hops: readonly PathHop[]): number =>
    Math.max(0, ...hops.map(({ hop }) => width(titleOf(hop.to))));
  const callsOf = (service: string) => calls.filter(({ hop }) => hop.from === service);

  /** A call, followed by the services that its receiver calls in turn, unless that is a stage with rows of its own. */
  const drawCall = (call: PathHop) => {
    const isStage = stages.some(({ hop }) => hop.to === call.hop.to);
    const nestedCallees = isStage ? [] : callsOf(call.hop.to).map(({ hop }) => titleOf(hop.to));
    return (
      <>
        <Span tone={lineTone(call)} gap={1} text={arrow} />
        <Receiver
          hop={call}
          purpose={[call.hop.label, ...nestedCallees].join(` ${arrow} `)}
          nameColumns={maxNameWidth(calls)}
        />
      </>
    );
  };

  return stages.map((stage, index) => {
    const { label, port = '', from, to, role = '' } = stage.hop;
    const [firstCall, ...otherCalls] = callsOf(to);
    const isLast = index === stages.length - 1;
    const junction = index === 0 && !hasLabels ? corners[0] : branch.tee;
    const corner = isLast ? branch.end : junction;
    const textColumns =
      firstCall && Math.max(0, stageColumns - NAME_INDENT - maxNameWidth(stages) - GAP_COLUMNS);
    // The line is solid (`hard`) as far as the request gets, and dashed (`soft`) after the hop at which it fails.
    const line = stage.reached ? branch.hard : branch.soft;
    return (
      <Fragment key={`${from} ${to}`}>
        {hasLabels && index === 0 && <Label>{titleOf(from)}</Label>}
        {hasLabels && (
          <Spans>
            <Span tone={lineTone(stage)} gap={2} text={branch.down} />
            <Span tone="faint" text={`${label} ${port}`} />
          </Spans>
        )}
        <Spans>
          <Span tone={lineTone(stage)} gap={1} text={corner + line} />
          <Receiver hop={stage} purpose={role} nameColumns={maxNameWidth(stages)} textColumns={textColumns} />
          {firstCall && drawCall(firstCall)}
        </Spans>
        {otherCalls.map((call) => (
          <Spans key={`${call.hop.to} ${call.hop.label}`}>
            <Span tone={lineTone(stage)} width={stageColumns} text={isLast ? '' : branch.down} />
            {drawCall(call)}
          </Spans>
        ))}
      </Fragment>
    );
  });
};
