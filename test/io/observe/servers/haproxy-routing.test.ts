/** Tests what the awk script reports about the way in which HAProxy chooses a server, under every installed awk. */

import { expect, it } from 'vitest';
import { configurationOf } from '../../../helpers/configured-node.ts';

const backendsOf = async (text: string) => {
  const { listeners = [] } = await configurationOf('haproxy -f ROOT/a.cfg', { 'a.cfg': `${text}\n` });
  return listeners.flatMap(({ backends }) => backends);
};

it('tells a key of the request from the address of the client, and finds sticky sessions', async () => {
  const [KEYED, STICKY] = [{ isKeyed: true }, { isSticky: true }];
  const cases = Object.entries({
    '': KEYED,
    'balance roundrobin': {},
    'balance source': {},
    'balance hash src,ipmask(24)': {},
    'balance hdr(X-Forwarded-For)': {},
    'balance url_param secret': KEYED,
    'balance hdr(secret)': KEYED,
    'balance hash path,field(2,/)': KEYED,
    'balance first\n cookie secret insert': STICKY,
    'balance first\n stick on src': STICKY,
    'balance first\n stick-table type ip size 1k': {},
    'balance first\n use-server a if { path /secret }': { ...KEYED, ...STICKY },
  });
  const sections = cases.map(([lines], index) => `listen l${index}\n ${lines}\n server a 10.0.0.1:80`);
  const backends = await backendsOf(`defaults\n balance uri\n${sections.join('\n')}`);
  expect(backends.map(({ name: _, servers: __, ...routing }) => routing)).toEqual(
    cases.map(([, routing]) => routing),
  );
});

it('takes a server with a weight of 0 for disabled', async () => {
  const [backend] = await backendsOf(
    'listen web\n server a 10.0.0.1:80 weight 0\n server b 10.0.0.2:80 weight 10\n default-server weight 0\n server c 10.0.0.3:80\n server d 10.0.0.4:80 weight 1 backup',
  );
  expect(backend?.servers.map(({ isDisabled = false }) => isDisabled)).toEqual([true, false, true, false]);
});
