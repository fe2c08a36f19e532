/** Opens scenarios of the demo in the built program. */
import { it, onTestFinished } from 'vitest';
import { launch } from './driver.ts';

it('plays the recording of web-site from the bundle', async () => {
  const session = launch({
    args: ['demo', '--scenario', 'web-site', '--speed', '20'],
    columns: 80,
    rows: 24,
  });
  onTestFinished(session.dispose);
  await session.until(/requests fail.*for a lock.*─ A real recording\. .* to go back\./su);
});

it('says below the view what to try on a healthy cluster', async () => {
  const session = launch({ args: ['demo'], columns: 80, rows: 24 });
  onTestFinished(session.dispose);
  await session.until(/chainfire.*─ Try: press r .* on its nodes\./su);
});
