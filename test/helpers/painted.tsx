/** Shows what a tone of a theme sends to the terminal. */
import { renderToString } from 'ink';
import { Label } from '../../src/views/parts/text.tsx';
import { Providers } from '../../src/views/providers.tsx';
import type { Theme, Tone } from '../../src/views/theme.ts';
import { sampleStore } from './sample-cluster.ts';

const store = sampleStore('unseen');

export const painted = (theme: Theme, tone: Tone, text: string): string =>
  renderToString(
    <Providers store={store} theme={theme}>
      <Label tone={tone}>{text}</Label>
    </Providers>,
  );
