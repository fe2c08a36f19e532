/** Tests that a console that is opened after a slowdown shows it, with a recording and without one. */

import { it } from 'vitest';
import { healthyPattern } from '../../../helpers/screen-text.ts';
import { type OperatorHost, operatorWithoutConfig, sh } from '../../hosts.ts';

const HEALTHY = healthyPattern({ nodes: 3 });

const editPages = async (edit: string): Promise<void> => {
  for (const node of ['node01', 'node02'] as const)
    await sh(node, `sed -i '${edit}' /srv/www/current/public/index.php`);
};

/** Opens a new console, and returns it once its graphs of the last hour have a peak of several seconds. */
const openAtSlowdown = async (operator: OperatorHost) => {
  const screen = await operator.open(120, 50);
  await screen.until(HEALTHY);
  await screen.press('t');
  await screen.until(/p95, peak [3-9]\.\d s.*The last hour/su);
  return screen;
};

it('a console that is opened after a slowdown has it in its graphs, and the recorded incident in its events', async () => {
  const operator = operatorWithoutConfig();
  const witness = await operator.open(120, 50);
  await witness.until(/are healthy.*req\/s/u);
  await editPages('2i sleep(3);');
  // A degradation of less than a minute is no incident, so the slowdown lasts until it has become an outage.
  await witness.until(/^ ✖ .*(?:fails on both nodes|of requests fail)/mu);
  await witness.until(/haproxy .* [3-9]\.\d s /u);
  await editPages('2d');
  await witness.until(/are healthy.*p95 \d+ ms/u);
  await witness.press('ctrl-c');
  await witness.exited;

  const stranger = await openAtSlowdown(operatorWithoutConfig());
  await stranger.press('ctrl-c');

  const screen = await openAtSlowdown(operator);
  await screen.press('4', '/', 'incident', 'enter');
  await screen.until(/cluster +› incident +\S/u);
  await screen.press('enter');
  await screen.until(/PAST .*\n [◐✖] .*(?:slow|fail)/u);
});
