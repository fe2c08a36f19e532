/** Tests the console on an overloaded host, where it runs only a tenth of the time. */
import { describe, it, onTestFinished } from 'vitest';
import { downOn, pattern } from '../../helpers/screen-text.ts';
import { throttleProcess } from '../../helpers/throttle-process.ts';
import { HEALTHY_HEADLINE, onHost, operatorHost } from '../hosts.ts';

describe('a console on a jump host that is too busy', () => {
  it('a console on an overloaded host reports a healthy cluster as healthy, and names a service that stops', async () => {
    // The other stories disable the lengthening of poll intervals under load, which this story needs.
    const session = await operatorHost({ env: { PLASMATOP_TEST_NO_STRETCH: '0' } }).openHealthy();
    const stopThrottling = throttleProcess(session.pid);
    onTestFinished(stopThrottling);
    const busyWarning = /Local host is too busy: each node is checked every \d+ s/;
    await session.until((text) => busyWarning.test(text) && HEALTHY_HEADLINE.test(text));
    await onHost('node02', 'systemctl', 'stop', 'novanet');
    await session.until(pattern`${downOn('NovaNET', 'node02', 'stopped')}`);

    stopThrottling();
    await session.until((text) => !text.includes('too busy'));
  });
});
