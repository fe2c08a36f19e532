// A lower bound for the cost of a program of this kind: undici polls the demo's HTTPS endpoints every 2 s, and
// unmodified Ink draws a full screen every 5 s. There is no ssh and no diagnosis.
// usage: NODE_ENV=production node bench/minimal.mjs DEMO_CONFIG
import { readFileSync } from 'node:fs';
import { Box, render, Text } from 'ink';
import { createElement as h } from 'react';
import { Client } from 'undici';
import { parse } from 'yaml';

const config = parse(readFileSync(process.argv[2], 'utf8'));
const ca = readFileSync(config.tls.ca);
const endpoints = config.nodes.flatMap(({ name, ports }) =>
  Object.entries(ports)
    .filter(([port]) => port !== '53')
    .map(([port, real]) => ({
      name: `${name}:${port}`,
      path: port === '10250' ? '/healthz' : '/health',
      client: new Client(`https://127.0.0.1:${real}`, {
        connect: { ca, servername: name },
        keepAliveTimeout: 60_000,
      }),
    })),
);
const poll = async (endpoint) => {
  const began = performance.now();
  const { statusCode, body } = await endpoint.client.request({ method: 'GET', path: endpoint.path });
  await body.text();
  endpoint.result = `${statusCode} in ${(performance.now() - began).toFixed(1)} ms`;
};
const row = ({ name, result }) =>
  h(Text, { key: name }, h(Text, { color: 'green' }, '● '), `${name} ${result} `.padEnd(110, '·'));
const screen = () =>
  h(Box, { flexDirection: 'column', borderStyle: 'round' }, endpoints.slice(0, 36).map(row));
const app = render(screen(), { incrementalRendering: true });
setInterval(() => endpoints.forEach(poll), 2000);
setInterval(() => app.rerender(screen()), 5000);
