/** The page whose lines are read from the nodes on demand. */

import type { Tone } from '../hooks/screen/theme.ts';
import { useSelector } from '../hooks/use-store.ts';
import type { RemotePageKind, RemotePageLine } from '../model/remote-page.ts';
import { Page } from './parts/page.tsx';
import { Label, Paragraph } from './parts/text.tsx';

const TITLES: Readonly<Record<RemotePageKind, string>> = {
  differences: 'Differences between the nodes of',
  'unit-file': 'The unit file of',
  unit: 'The unit',
  output: 'Output of',
  inspection: 'The',
};

const TONES: Readonly<Record<NonNullable<RemotePageLine['as']>, Tone>> = {
  heading: 'strong',
  note: 'faint',
  added: 'ok',
  removed: 'down',
};

export const RemotePageView = () => {
  const remotePage = useSelector((state) => state.remotePage);
  if (remotePage === undefined) return <Label tone="faint"> The files of the nodes are not recorded.</Label>;
  const { request, lines = [{ text: 'Reading from the nodes …', as: 'note' }] } = remotePage;
  return (
    <Page title={<Label tone="strong">{`${TITLES[request.kind]} ${request.service}`}</Label>}>
      {[...lines.entries()].map(([index, { text, as }]) => (
        <Paragraph key={index} tone={as && TONES[as]} marginTop={as === 'heading' ? 1 : 0}>
          {text || ' '}
        </Paragraph>
      ))}
    </Page>
  );
};
