/** Opens scenarios of the demo in the built program. */
import { expect, it, onTestFinished } from 'vitest';
import { launch } from './driver.ts';

it('the web-site scenario replays its bundled recording', async () => {
  const session = launch({
    args: ['demo', '--scenario', 'web-site', '--speed', '20'],
    columns: 80,
    rows: 24,
  });
  onTestFinished(session.dispose);
  await session.until(/for a lock.*requests fail.*─ A real recording\. .* to go back\./su);
});

it('the healthy demo shows a hint about which key to try', async () => {
  const session = launch({ args: ['demo', '--scenario', 'steady'], columns: 80, rows: 24 });
  onTestFinished(session.dispose);
  await session.until(/chainfire.*─ Try: press r .* on its nodes\./su);
});

it('the healthy demo opens with ten minutes of graphs, and without "no data"', async () => {
  const session = launch({ args: ['demo', '--scenario', 'steady'], columns: 280, rows: 40 });
  onTestFinished(session.dispose);
  const text = await session.until(/are healthy.*CPU, peak \d.*memory, peak \d.*The last 10 min/su);
  expect(text).not.toContain('no data');
});
