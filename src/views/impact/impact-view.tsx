/** The impact view: the state of each capability and its cause, and how far a request gets. */

import type { RequestPath } from '../../diagnose/impact/request-path.ts';
import { causeText } from '../../diagnose/reasons/cause-text.ts';
import { reasonText } from '../../diagnose/reasons/text.ts';
import { useCluster } from '../../hooks/use-cluster.ts';
import { useServiceTitle } from '../../hooks/use-service-title.ts';
import { useSelector } from '../../hooks/use-store.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { plural, sentenceList } from '../../model/text/phrases.ts';
import { requestPathOf } from '../../state/derived.ts';
import { markOf, shownHealthOf, wordOf } from '../../state/shown-health.ts';
import { VerdictTable } from '../detail/fields.tsx';
import { Region, Stack } from '../parts/boxes.tsx';
import { Field, Page } from '../parts/page.tsx';
import { Statement } from '../parts/status.tsx';
import { Label, Paragraph } from '../parts/text.tsx';
import { CapabilityTable, CapabilityTitle } from './capabilities.tsx';
import { PathDiagram } from './path-diagram.tsx';

/** The rows for the page's title, the sentence about the request, its two notes, and the blank rows. */
const OTHER_ROWS = 6;
/** With fewer rows, the notes and the blank rows would make a usual page scroll. */
const NOTES_FROM_ROWS = 19;

/** Says what still works on both sides of the point where a request fails. */
const PathNotes = ({ path: { fallbacks, workingDownstream, failsAt } }: { readonly path: RequestPath }) => {
  const titleOf = useServiceTitle();
  const unreached = `The request does not reach ${sentenceList(workingDownstream.map(titleOf))}.`;
  return (
    <Stack marginTop={1}>
      <Field label="mitigation">
        {fallbacks.map(({ service, text }) => `${titleOf(service)}: ${text}.`).join(' ')}
      </Field>
      <Field label="later steps">{failsAt !== undefined && workingDownstream.length > 0 && unreached}</Field>
    </Stack>
  );
};

/** Shows the capabilities and then the path of a request, both in a compact form if the height is short. */
const Impact = () => {
  const path = useSelector(requestPathOf);
  const { rows } = useViewport();
  const spareRows = rows - useCluster().capabilities.length - path.hops.length - OTHER_ROWS;
  const isTall = rows >= NOTES_FROM_ROWS;
  return (
    <Page title={<CapabilityTitle />}>
      <CapabilityTable isFolded={spareRows < 0} />
      <Stack marginTop={isTall ? 1 : 0} marginRight={-1}>
        {path.sentence !== '' && <Statement verdict={path.verdict}>{path.sentence}</Statement>}
        <PathDiagram path={path} hasLabels={spareRows >= 0} />
      </Stack>
      {path.sentence !== '' && isTall && <PathNotes path={path} />}
    </Page>
  );
};

/** Lists the affected services in place of capabilities, which a discovered topology does not have. */
const AffectedServices = () => {
  const { services } = useSelector(shownHealthOf);
  const { headline } = useCluster();
  const rows = [...services.values()]
    .filter(({ verdict, instances }) => verdict !== 'ok' && instances.length > 0)
    .map((one) => ({
      verdict: markOf(one),
      name: one.name,
      state: wordOf(one),
      reason: reasonText(one.reason),
    }));
  const title = rows.length === 0 ? 'No service is affected.' : `Affected: ${plural(rows.length, 'service')}`;
  return (
    <Page title={<Label tone="strong">{title}</Label>}>
      <Field label="users">{headline.users}</Field>
      <VerdictTable rows={rows} />
      <Paragraph tone="faint" marginTop={1} paddingLeft={1}>
        To see this in terms of what users do, name their activities in the topology file: under
        "capabilities", and in the "impact" of each service. See docs/topology.md.
      </Paragraph>
    </Page>
  );
};

/** Shows the impact below the gravest warning, as capabilities do not reflect failing requests or new log errors. */
export const ImpactView = () => {
  const { warnings, capabilities, topology } = useCluster();
  if (capabilities.length + topology.flow.length === 0) return <AffectedServices />;
  const warning = warnings.find(({ verdict }) => verdict === 'down') ?? warnings[0];
  return (
    <>
      {warning && (
        <Paragraph tone={warning.verdict} paddingX={1} flexShrink={0}>
          {`${warning.where}: ${causeText(warning)}. Below, "works" means only that the health checks pass.`}
        </Paragraph>
      )}
      <Region>
        <Impact />
      </Region>
    </>
  );
};
