/** The impact view: the state of each capability and its cause, and how far a request gets. */

import type { RequestPath } from '../../diagnose/impact/request-path.ts';
import { causeText } from '../../diagnose/reasons/cause-text.ts';
import { useCluster } from '../../hooks/use-cluster.ts';
import { useServiceTitle } from '../../hooks/use-service-title.ts';
import { useSelector } from '../../hooks/use-store.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { sentenceList } from '../../model/text/phrases.ts';
import { requestPathOf } from '../../state/derived.ts';
import { Region, Stack } from '../parts/boxes.tsx';
import { Field, Page } from '../parts/page.tsx';
import { Statement } from '../parts/status.tsx';
import { Paragraph } from '../parts/text.tsx';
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

/** Shows the impact below the gravest warning, as capabilities do not reflect failing requests or new log errors. */
export const ImpactView = () => {
  const { warnings } = useCluster();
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
