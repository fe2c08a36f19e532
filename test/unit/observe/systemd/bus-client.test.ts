/**
 * Tests the D-Bus client that subscribes to the signals of systemd, with recorded and hand-built messages. `:1.0` is
 * the bus name of systemd.
 */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { BusClient, BusRefusal } from '../../../../src/observe/systemd/bus-client.ts';
import {
  DbusError,
  decodeMessage,
  encodeMessage,
  Frames,
  MESSAGE_TYPE,
  type OutgoingMessage,
} from '../../../../src/observe/systemd/dbus/message.ts';
import { caseCount } from '../../../helpers/cases.ts';
import { recordedBusBytes } from './bus-recording.ts';

const LOGIN_RESPONSE = Buffer.from('DATA\r\nOK 6d62d92bfbe3575456725c376b0484b4\r\n');

const createClient = () => {
  const written: Buffer[] = [];
  const signals: string[] = [];
  const pongs: boolean[] = [];
  let subscriptionCount = 0;
  const client = new BusClient({
    write: (bytes) => written.push(bytes),
    onLive: () => {
      subscriptionCount += 1;
    },
    onPong: (isSubscribed) => pongs.push(isSubscribed),
    onSignal: ({ path, member }) => signals.push(`${path} ${member}`),
  });
  /** The calls that were made since the login. */
  const calls = () => {
    const bytes = Buffer.concat(written);
    return new Frames()
      .feed(bytes.subarray(bytes.indexOf('BEGIN\r\n') + 7))
      .map(decodeMessage)
      .map((call) => ({ serial: call.serial, member: call.member, body: call.body() }));
  };
  return { client, written, signals, pongs, calls, subscriptionCount: () => subscriptionCount };
};

let serial = 0;
const messageFrom = (sender: string, message: Omit<OutgoingMessage, 'serial' | 'sender'>): Buffer => {
  serial += 1;
  return encodeMessage({ serial, sender, ...message });
};

const jobNew = (sender: string): Buffer =>
  messageFrom(sender, {
    type: MESSAGE_TYPE.signal,
    path: '/org/freedesktop/systemd1',
    interface: 'org.freedesktop.systemd1.Manager',
    member: 'JobNew',
    signature: 'uos',
    body: [1, '/org/freedesktop/systemd1/job/1', 'iam.service'],
  });

const nameOwnerChanged = (sender: string, owner: string): Buffer =>
  messageFrom(sender, {
    ...{ type: MESSAGE_TYPE.signal, path: '/org/freedesktop/DBus', interface: 'org.freedesktop.DBus' },
    ...{ member: 'NameOwnerChanged', signature: 'sss', body: ['org.freedesktop.systemd1', ':1.0', owner] },
  });

/** A client that has logged in and has received replies to all its calls. */
const subscribedClient = () => {
  const connection = createClient();
  connection.client.feed(LOGIN_RESPONSE);
  for (const { serial, member } of connection.calls()) {
    const sender = member === 'Subscribe' ? ':1.0' : 'org.freedesktop.DBus';
    connection.client.feed(messageFrom(sender, { type: MESSAGE_TYPE.reply, replySerial: serial }));
  }
  return connection;
};

describe('a client of the system bus', () => {
  it('the bus client logs in and subscribes with match rules that each name a sender and a signal', () => {
    const { client, written, calls } = createClient();
    expect(written.map(String)).toEqual(['\0AUTH EXTERNAL\r\n']);
    client.feed(LOGIN_RESPONSE);
    expect(calls().map(({ member }) => member)).toEqual([
      'Hello',
      ...['AddMatch', 'AddMatch', 'AddMatch', 'AddMatch'],
      'Subscribe',
      'AddMatch',
    ]);
    const rules = calls().flatMap(({ member, body }) => (member === 'AddMatch' ? [String(body[0])] : []));
    expect(
      rules.every(
        (rule) => rule.includes("type='signal',sender='org.freedesktop.") && rule.includes('member='),
      ),
    ).toBe(true);
  });

  it('the bus client reads the signals of a real systemd however the bytes are split', async () => {
    const bytes = recordedBusBytes('dependency');
    const unsplit = createClient();
    unsplit.client.feed(bytes);
    expect(unsplit.subscriptionCount()).toBe(1);
    expect(unsplit.signals).toHaveLength(99);
    await fc.assert(
      fc.property(fc.array(fc.integer({ min: 1, max: 4000 }), { minLength: 1, maxLength: 10 }), (sizes) => {
        const { client, signals } = createClient();
        for (let offset = 0, index = 0; offset < bytes.length; index++) {
          const size = sizes[index % sizes.length] ?? 1;
          client.feed(bytes.subarray(offset, offset + Math.max(size, 50)));
          offset += Math.max(size, 50);
        }
        expect(signals).toEqual(unsplit.signals);
      }),
      { numRuns: caseCount(20) },
    );
  });

  it('the bus client ignores signals from a sender that poses as systemd', () => {
    const { client, signals } = subscribedClient();
    client.feed(jobNew(':1.66'));
    client.feed(nameOwnerChanged(':1.66', ':1.66'));
    client.feed(jobNew(':1.66'));
    expect(signals).toEqual([]);
    client.feed(jobNew(':1.0'));
    expect(signals).toHaveLength(1);
  });

  it('the bus client subscribes again after systemd has restarted itself', () => {
    const { client, signals, calls, subscriptionCount } = subscribedClient();
    client.feed(nameOwnerChanged('org.freedesktop.DBus', ''));
    client.feed(nameOwnerChanged('org.freedesktop.DBus', ':1.90'));
    client.feed(jobNew(':1.0'));
    expect(signals).toEqual([]);
    const lastCall = calls().at(-1);
    expect(lastCall?.member).toBe('Subscribe');
    client.feed(messageFrom(':1.90', { type: MESSAGE_TYPE.reply, replySerial: lastCall?.serial ?? 0 }));
    client.feed(jobNew(':1.90'));
    expect(signals).toHaveLength(1);
    expect(subscriptionCount()).toBe(2);
  });

  it('the bus client keeps receiving signals if a restarted systemd replies AlreadySubscribed', () => {
    const { client, signals, calls, subscriptionCount } = subscribedClient();
    client.feed(nameOwnerChanged('org.freedesktop.DBus', ''));
    client.feed(nameOwnerChanged('org.freedesktop.DBus', ':1.90'));
    const replySerial = calls().at(-1)?.serial ?? 0;
    const errorName = 'org.freedesktop.systemd1.AlreadySubscribed';
    client.feed(messageFrom(':1.90', { type: MESSAGE_TYPE.error, replySerial, errorName }));
    client.feed(jobNew(':1.90'));
    expect(signals).toHaveLength(1);
    expect(subscriptionCount()).toBe(2);
  });

  it.each([
    ['systemd still has the subscription', ':1.0', 'org.freedesktop.systemd1.AlreadySubscribed', true, 1],
    [
      'another sender replies AlreadySubscribed',
      ':1.5',
      'org.freedesktop.systemd1.AlreadySubscribed',
      false,
      1,
    ],
    ['systemd is not on the bus', 'org.freedesktop.DBus', 'org.freedesktop.DBus.Error.NoReply', false, 1],
    ['systemd had lost the subscription', ':1.0', undefined, false, 2],
  ])(
    'the reply to a ping tells the bus client whether its subscription is intact: %s',
    (_, sender, errorName, isSubscribed, subscriptionCount) => {
      const bus = subscribedClient();
      bus.client.ping();
      const type = errorName === undefined ? MESSAGE_TYPE.reply : MESSAGE_TYPE.error;
      bus.client.feed(messageFrom(sender, { type, replySerial: bus.calls().at(-1)?.serial ?? 0, errorName }));
      expect([bus.pongs, bus.subscriptionCount()]).toEqual([[isSubscribed], subscriptionCount]);
    },
  );

  it('the bus client sends one Subscribe call, however often the bus name of systemd changes before the reply', () => {
    const { client, calls } = subscribedClient();
    const before = calls().length;
    for (let index = 0; index < 50; index++)
      client.feed(nameOwnerChanged('org.freedesktop.DBus', `:1.${index}`));
    expect(calls()).toHaveLength(before + 1);
  });

  it('the bus client throws a NoReply error as a DbusError, not as a BusRefusal', () => {
    const { client, calls } = createClient();
    client.feed(LOGIN_RESPONSE);
    const replySerial = calls().at(-1)?.serial ?? 0;
    const errorName = 'org.freedesktop.DBus.Error.NoReply';
    let thrown: unknown;
    try {
      client.feed(messageFrom('org.freedesktop.DBus', { type: MESSAGE_TYPE.error, replySerial, errorName }));
    } catch (error) {
      thrown = error;
    }
    expect(thrown).toBeInstanceOf(DbusError);
    expect(thrown).not.toBeInstanceOf(BusRefusal);
  });

  it('when Subscribe is denied, the bus client throws a BusRefusal that names the call and the error', () => {
    const { client, calls } = createClient();
    client.feed(LOGIN_RESPONSE);
    const replySerial = calls().find(({ member }) => member === 'Subscribe')?.serial ?? 0;
    const errorName = 'org.freedesktop.DBus.Error.AccessDenied';
    const refusal = messageFrom(':1.0', { type: MESSAGE_TYPE.error, replySerial, errorName });
    expect(() => client.feed(refusal)).toThrow(new BusRefusal(`Subscribe: ${errorName}`));
  });

  it('corrupted bytes from a node make the bus client throw no error other than DbusError', async () => {
    const bytes = recordedBusBytes('dependency');
    await fc.assert(
      fc.property(
        fc.array(fc.tuple(fc.nat({ max: 8000 }), fc.nat({ max: 255 })), { minLength: 1, maxLength: 12 }),
        fc.boolean(),
        (changes, isLoggedIn) => {
          const broken = Buffer.from(bytes.subarray(0, 8000));
          for (const [offset, value] of changes)
            broken[isLoggedIn ? Math.max(offset, 60) % 8000 : offset % 8000] = value;
          try {
            createClient().client.feed(broken);
          } catch (error) {
            expect(error).toBeInstanceOf(DbusError);
          }
        },
      ),
      { numRuns: caseCount(1000) },
    );
  });
});
