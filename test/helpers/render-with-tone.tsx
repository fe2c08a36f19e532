/** Renders a text in one tone of a theme, including its escape sequences. */

import { renderToString } from 'ink';
import type { Theme, Tone } from '../../src/hooks/screen/theme.ts';
import { Label } from '../../src/views/parts/text.tsx';
import { Providers } from '../../src/views/providers.tsx';
import { sampleStore } from './sample-cluster.ts';

const store = sampleStore('unseen');

export const renderWithTone = (theme: Theme, tone: Tone, text: string): string =>
  renderToString(
    <Providers store={store} theme={theme}>
      <Label tone={tone}>{text}</Label>
    </Providers>,
  );
