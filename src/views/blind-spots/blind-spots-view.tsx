/** The page behind a healthy verdict: what cannot be seen, the notes, and what has been checked. */

import { entryPointsText } from '../../diagnose/signals/entry-points.ts';
import { useAppState } from '../../hooks/use-store.ts';
import { plural } from '../../model/text/phrases.ts';
import { blindSpotListOf, displayedCluster } from '../../state/derived.ts';
import { Note } from '../detail/fields.tsx';
import { quietNotesOf } from '../frame/summary.ts';
import { Stack } from '../parts/boxes.tsx';
import { Field, Page, Section } from '../parts/page.tsx';
import { Label } from '../parts/text.tsx';
import { Quorums } from '../quorums.tsx';
import { certificateText, healthEvidenceText, requestEvidenceText } from './evidence.ts';

export const BlindSpotsView = () => {
  const state = useAppState();
  const cluster = displayedCluster(state);
  const spots = blindSpotListOf(state);
  const notes = quietNotesOf(state);
  return (
    <Page
      title={
        <Label tone="strong">
          {spots.length === 0 ? 'No blind spot is known' : plural(spots.length, 'blind spot')}
        </Label>
      }
    >
      {spots.map(({ text, remedy }) => (
        <Stack key={`${text} ${remedy}`} marginTop={1}>
          <Note tone="degraded">{text}</Note>
          <Field label="remedy" labelWidth={8}>
            {remedy}
          </Field>
        </Stack>
      ))}
      {notes.length > 0 && (
        <Section title="Notes">
          {notes.map(({ label, text, end = '' }) => (
            <Note key={text}>{`${label === 'note' ? '' : `${label}: `}${text}${end}`}</Note>
          ))}
        </Section>
      )}
      <Section title="What has been checked">
        <Note>{healthEvidenceText(state)}</Note>

        <Quorums paddingLeft={1} />
        <Note>{entryPointsText(cluster)}</Note>
        <Note>{requestEvidenceText(state)}</Note>
        <Note>{certificateText(state)}</Note>
      </Section>
    </Page>
  );
};
