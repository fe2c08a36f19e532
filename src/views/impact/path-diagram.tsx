/** Draws the path of a request from top to bottom, with a branch for each call that a service makes on the way. */

import { Box } from 'ink';
import { Fragment } from 'react';
import type { PathHop, RequestPath } from '../../diagnose/impact/request-path.ts';
import type { Tone } from '../../hooks/screen/theme.ts';
import { useServiceTitle } from '../../hooks/use-service-title.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { Row, Stack } from '../parts/boxes.tsx';
import { Glyph } from '../parts/status.tsx';
import { Cell, Label } from '../parts/text.tsx';
import { firstFitting, width } from '../text.ts';

/** A stage of the path: the hop that forwards the request, and the calls that its receiver makes. */
type Stage = { readonly hop: PathHop; readonly calls: readonly (readonly PathHop[])[] };

/** The call, followed by the calls that its receiver makes in turn. */
const laterHops = (path: RequestPath, call: PathHop): readonly PathHop[] => {
  const stages = path.hops.filter((one) => one.hop.kind === 'forward').map((one) => one.hop.to);
  const next = path.hops.filter((one) => one.hop.kind === 'call' && one.hop.from === call.hop.to);
  return stages.includes(call.hop.to) ? [call] : [call, ...next];
};

export const pathStages = (path: RequestPath): readonly Stage[] =>
  path.hops
    .filter((one) => one.hop.kind === 'forward')
    .map((hop) => ({
      hop,
      calls: path.hops
        .filter((one) => one.hop.kind === 'call' && one.hop.from === hop.hop.to)
        .map((call) => laterHops(path, call)),
    }));

/** "├━ ● " before a stage, and "→ ● " before a call. */
const PIPE_COLUMNS = 5;
const ARROW_COLUMNS = 4;
const OWN_SHARE = 0.42;

/** The widths of a stage's name and words, and of a call's name and words. */
type Columns = Readonly<Record<'name' | 'own' | 'callee' | 'rest', number>>;

const useColumns = ({ hops }: RequestPath): Columns => {
  const titleOf = useServiceTitle();
  const widest = (kind: 'forward' | 'call'): number =>
    Math.max(0, ...hops.filter(({ hop }) => hop.kind === kind).map(({ hop }) => width(titleOf(hop.to))));
  const [name, callee] = [widest('forward') + 1, widest('call') + 1];
  const left = useViewport().columns - 1 - PIPE_COLUMNS - name - ARROW_COLUMNS - callee;
  const own = Math.max(10, Math.floor(left * OWN_SHARE));
  return { name, own, callee, rest: Math.max(0, left - own) };
};

type HopProps = {
  readonly hop: PathHop;
  readonly tone: Tone;
  readonly purpose: string;
  readonly nameColumns: number;
  readonly wordColumns: number;
};

/** Who gets the request, and what for; or why that does not work. */
const Hop = ({
  hop: { hop, state, verdict, why, brief, least },
  tone,
  purpose,
  nameColumns,
  wordColumns,
}: HopProps) => {
  const { dot } = useTheme().symbols;
  const titleOf = useServiceTitle();
  return (
    <Row marginLeft={1}>
      {state === 'unwatched' ? <Cell tone="faint">{dot}</Cell> : <Glyph verdict={verdict} />}
      <Cell width={nameColumns} marginLeft={1} tone={tone}>
        {titleOf(hop.to)}
      </Cell>
      <Cell width={wordColumns} tone={why === '' ? 'faint' : verdict}>
        {why === '' ? purpose : firstFitting([why, brief, least], wordColumns)}
      </Cell>
    </Row>
  );
};

/** A call, and the calls that its receiver makes in turn. */
const Call = ({
  chain: [call, ...next],
  columns,
}: {
  readonly chain: readonly PathHop[];
  readonly columns: Columns;
}) => {
  const { ascii, symbols } = useTheme();
  const titleOf = useServiceTitle();
  if (call === undefined) return null;
  const tone = call.reached ? 'plain' : 'faint';
  const purpose = [call.hop.label, ...next.map(({ hop }) => titleOf(hop.to))].join(` ${symbols.arrow} `);
  return (
    <Row>
      <Cell tone={tone}>{ascii ? '>' : symbols.arrow}</Cell>
      <Hop hop={call} tone={tone} purpose={purpose} nameColumns={columns.callee} wordColumns={columns.rest} />
    </Row>
  );
};

type StageProps = {
  readonly stage: Stage;
  readonly place: 'first' | 'middle' | 'last';
  readonly columns: Columns;
};

const StageRows = ({ stage: { hop, calls }, place, columns }: StageProps) => {
  const { branch, corners } = useTheme().symbols;
  const knee = { first: corners[0], middle: branch.tee, last: branch.end }[place];
  const pipe = place === 'last' ? [] : calls.slice(1).map(() => branch.down);
  // A stage without calls has the whole row for its words.
  const wordColumns =
    calls.length > 0 ? columns.own - 1 : columns.own + ARROW_COLUMNS + columns.callee + columns.rest;
  return (
    <Box>
      <Cell tone={hop.reached ? 'plain' : 'faint'} wrap="wrap">
        {[knee + (hop.reached ? branch.hard : branch.soft), ...pipe].join('\n')}
      </Cell>
      <Hop
        hop={hop}
        tone={hop.reached ? 'strong' : 'faint'}
        purpose={hop.hop.role ?? ''}
        nameColumns={columns.name}
        wordColumns={wordColumns}
      />
      <Stack marginLeft={1}>
        {calls.map((chain) => (
          <Call key={`${chain[0]?.hop.to} ${chain[0]?.hop.label}`} chain={chain} columns={columns} />
        ))}
      </Stack>
    </Box>
  );
};

/** If it is spacious, a row before each stage has the label and the port of its hop. */
export const PathDiagram = ({
  path,
  isSpacious,
}: {
  readonly path: RequestPath;
  readonly isSpacious: boolean;
}) => {
  const { down } = useTheme().symbols.branch;
  const titleOf = useServiceTitle();
  const columns = useColumns(path);
  const stages = pathStages(path);
  return stages.map((stage, index) => {
    const { label, port, from, to } = stage.hop.hop;
    const place = index === stages.length - 1 ? 'last' : index === 0 && !isSpacious ? 'first' : 'middle';
    return (
      <Fragment key={`${from} ${to}`}>
        {isSpacious && index === 0 && <Label>{titleOf(from)}</Label>}
        {isSpacious && (
          <Row gap={2}>
            <Cell tone={stage.hop.reached ? 'plain' : 'faint'}>{down}</Cell>
            <Label tone="faint">
              {label} {port}
            </Label>
          </Row>
        )}
        <StageRows stage={stage} place={place} columns={columns} />
      </Fragment>
    );
  });
};
