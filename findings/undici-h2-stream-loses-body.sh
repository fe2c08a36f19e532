#!/usr/bin/env bash
# One would guess: undici reads an HTTP/2 answer alike over a socket and over a stream that carries the same bytes, such as
# a channel of ssh.
# True: over a stream it loses the body of an answer whose headers, body and trailers come in one piece, as a short answer
# of gRPC does. The request succeeds, with its status and its trailers.
# Seen with: undici 8.12.4 on Node 24. Source: lib/dispatcher/client-h2.js stops listening for data when the trailers come.
# Over a socket, Node delivers the data between the frames; over a stream, only after all of them.
set -euo pipefail

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --no-audit --no-fund --prefix . undici@8.12.4 node@24.21.0
PATH=$folder/node_modules/.bin:$PATH

cat >try.mjs <<'END'
import { once } from 'node:events';
import { createServer } from 'node:http2';
import { connect } from 'node:net';
import { Duplex } from 'node:stream';
import { Client } from 'undici';

const server = createServer((_, response) => {
  response.addTrailers({ 'grpc-status': '0' });
  response.end('serving');
}).listen(0, '127.0.0.1');
await once(server, 'listening');

/** Passes on all that has come within 100 ms at once, as a link with some delay does. */
const streamOver = (socket) => {
  const stream = new Duplex({ read() {}, write: (chunk, _, done) => socket.write(chunk, done) });
  setInterval(() => socket.readableLength > 0 && stream.push(Buffer.concat([...chunksOf(socket)])), 100);
  return socket.on('readable', () => {}) && stream;
};
function* chunksOf(socket) {
  for (let chunk = socket.read(); chunk; chunk = socket.read()) yield chunk;
}

for (const [name, wrap] of [['socket', (socket) => socket], ['stream', streamOver]]) {
  const client = new Client('http://localhost', {
    allowH2: true,
    connect: (_, done) => {
      const socket = connect(server.address().port, '127.0.0.1');
      socket.once('connect', () => done(null, Object.assign(wrap(socket), { alpnProtocol: 'h2' })));
    },
  });
  const { statusCode, body, trailers } = await client.request({ method: 'GET', path: '/' });
  console.log(`over a ${name}: ${statusCode}, body "${await body.text()}", grpc-status ${trailers['grpc-status']}`);
}
process.exit();
END

echo "version: undici $(node -p 'require("undici/package.json").version'), Node $(node -v)"
node try.mjs | tee seen
grep -qx 'over a socket: 200, body "serving", grpc-status 0' seen && grep -qx 'over a stream: 200, body "", grpc-status 0' seen ||
  { echo 'changed: this is no longer so' >&2; exit 1; }
