import type { KnownSoftware } from './known-software.ts';

export const mosquitto: KnownSoftware = {
  units: ['mosquitto'],
  title: 'Mosquitto',
  purpose: 'passes messages between devices',
  start: '1s',
  // Each writes two lines to its log, as a mere connection does.
  checks: [
    { id: 'mqtt', kind: 'mqtt', port: 1883 },
    { id: 'mqtt', kind: 'tcp', port: 1883 },
  ],
  loss: 'Devices cannot send or receive messages',
};
