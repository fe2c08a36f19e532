// The simplest program of this kind: undici polls the demo's HTTPS endpoints every 2 s, and
// unmodified Ink draws a full screen every 5 s and at each key.
// There is no ssh and no diagnosis.
// usage: NODE_ENV=production node bench/minimal.mjs DEMO_CONFIG
import { readFileSync } from 'node:fs';
import { Box, render, Text, useInput } from 'ink';
import { createElement as h, useState } from 'react';
import { Client } from 'undici';
import { parse } from 'yaml';

const TIMEOUT_MS = 1500;

const config = parse(readFileSync(process.argv[2], 'utf8'));
const ca = readFileSync(config.tls.ca);
const endpoints = config.nodes.flatMap(({ name, ports }) =>
  Object.entries(ports)
    .filter(([port]) => port !== '53')
    .map(([port, real]) => ({
      node: name,
      name: `${name}:${port}`,
      path: port === '10250' ? '/healthz' : '/health',
      client: new Client(`https://127.0.0.1:${real}`, {
        connect: { ca, servername: name, timeout: TIMEOUT_MS },
        headersTimeout: TIMEOUT_MS,
        keepAliveTimeout: 60_000,
      }),
    })),
);
let lostNodes = '';

/** A node is lost when each of its endpoints has failed twice in a row. */
const findLostNodes = () =>
  [...Map.groupBy(endpoints, ({ node }) => node)]
    .flatMap(([node, all]) => (all.every(({ failures }) => failures >= 2) ? node : []))
    .join(', ');

const poll = async (endpoint) => {
  const began = performance.now();
  const failuresBefore = endpoint.failures ?? 0;
  if (endpoint.isRunning) return;
  endpoint.isRunning = true;
  try {
    const { statusCode, body } = await endpoint.client.request({ method: 'GET', path: endpoint.path });
    await body.text();
    endpoint.result = `${statusCode} in ${(performance.now() - began).toFixed(1)} ms`;
    endpoint.failures = 0;
  } catch (error) {
    endpoint.result = error.code;
    endpoint.failures = failuresBefore + 1;
  }
  endpoint.isRunning = false;
  if (failuresBefore === 0 || lostNodes === findLostNodes()) return;
  lostNodes = findLostNodes();
  app.rerender(h(Screen));
};

const Screen = () => {
  const [cursor, setCursor] = useState(0);
  const [view, setView] = useState(1);
  useInput((input, { downArrow, upArrow }) => {
    if (downArrow || upArrow) setCursor((row) => row + (downArrow ? 1 : -1));
    else if (input === '1' || input === '2') setView(Number(input));
  });
  const row = ({ name, result }, at) =>
    h(
      Text,
      { key: name },
      h(Text, { color: 'green' }, at === cursor ? '❯ ' : '● '),
      `${name} ${result} `.padEnd(110, '·'),
    );
  const rows = (view === 1 ? endpoints : endpoints.toReversed()).slice(0, 35).map(row);
  return h(
    Box,
    { flexDirection: 'column', borderStyle: 'round' },
    h(Text, {}, lostNodes ? `${lostNodes} does not answer` : ' '),
    rows,
  );
};

const app = render(h(Screen), { incrementalRendering: true });
setTimeout(() => endpoints.forEach(poll), 100);
setInterval(() => endpoints.forEach(poll), 2000);
setInterval(() => app.rerender(h(Screen)), 5000);
