/** Tests which jump host is read from the settings of ssh. */
import { expect, it } from 'vitest';
import { parseEffective } from '../../../../src/observe/ssh/effective-config.ts';
import { hopOf } from '../../../../src/observe/ssh/jump-hosts.ts';

/** The last jump host on the route to a node for which `ssh -G` prints this setting. */
const hopFor = (setting: string) => {
  const effective = parseEffective(`hostname node01\nport 22\n${setting}\n`);
  if (effective === undefined) throw new Error('the settings could not be parsed');
  return hopOf(effective, '/custom-config');
};

it.each([
  ['proxyjump gate', { target: 'gate', configFile: '/custom-config', options: [] }],
  [
    'proxyjump a,b:2,ops@corp@[fd00::1]:2222',
    {
      target: 'fd00::1',
      user: 'ops@corp',
      configFile: '/custom-config',
      options: ['Port=2222', 'ProxyJump=a,b:2'],
    },
  ],
  // ssh passes its own -F on to a ProxyJump only.
  ['proxycommand ssh -q -W %h:%p ops@gate', { target: 'ops@gate', options: [] }],
  [
    'proxycommand ssh gate -p 2 -i ~/key -l ops -W "[%h]:%p"',
    { target: 'gate', user: 'ops', options: ['Port=2', 'IdentityFile=~/key'] },
  ],
])('extracts the jump host from the setting %s', (setting, hop) => {
  expect(hopFor(setting)).toEqual(hop);
});

it.each([
  'ssh gate nc %h %p',
  'ssh -W %h:%p %r@gate',
  'ssh -W %h:%p $GATE',
  'ssh -W other:22 gate',
  'ssh -4 -W %h:%p gate',
  'tsh proxy ssh %r@%h:%p',
])('extracts no jump host from the unsupported ProxyCommand %s', (command) => {
  expect(hopFor(`proxycommand ${command}`)).toBeUndefined();
});
