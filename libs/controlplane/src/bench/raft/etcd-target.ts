import {
  connect as connectHttp2,
  constants,
  type ClientHttp2Session,
  type IncomingHttpHeaders,
} from 'node:http2';

import type { Send, LoadTarget } from './wire-load.ts';

/**
 * etcd's gRPC calls over cleartext HTTP/2. The messages are encoded by hand: field 1 is the key and field 2 the value,
 * both bytes.
 */
const PUT = '/etcdserverpb.KV/Put';
const RANGE = '/etcdserverpb.KV/Range';

function bytesField(field: number, bytes: Uint8Array): Buffer {
  const head = [field * 8 + 2];
  let length = bytes.length;
  for (; length >= 0x80; length >>>= 7) {
    head.push((length & 0x7f) | 0x80);
  }
  head.push(length);
  return Buffer.concat([Buffer.from(head), bytes]);
}

function grpcMessage(body: Buffer): Buffer {
  const head = Buffer.alloc(5);
  head.writeUInt32BE(body.length, 1);
  return Buffer.concat([head, body]);
}

function requestOf(kind: 'write' | 'read', key: number, value: Buffer): Buffer {
  const name = bytesField(1, Buffer.from(`key-${String(key)}`));
  return grpcMessage(kind === 'write' ? Buffer.concat([name, bytesField(2, value)]) : name);
}

export function etcdTarget(port: number, valueBytes: number): LoadTarget {
  const value = Buffer.alloc(valueBytes, 7);
  return {
    open: async (count) => {
      const sessions = await Promise.all(Array.from({ length: count }, () => connected(port)));
      return {
        senders: sessions.map((session) => etcdSender(session, value)),
        close: () => {
          sessions.forEach((session) => {
            session.destroy();
          });
        },
      };
    },
  };
}

async function connected(port: number): Promise<ClientHttp2Session> {
  const session = connectHttp2(`http://127.0.0.1:${String(port)}`);
  await new Promise((resolve, reject) => {
    session.once('connect', resolve).once('error', reject);
  });
  return session;
}

function etcdSender(session: ClientHttp2Session, value: Buffer): Send {
  return (kind, key) =>
    new Promise<void>((resolve, reject) => {
      const stream = session.request({
        [constants.HTTP2_HEADER_METHOD]: 'POST',
        [constants.HTTP2_HEADER_PATH]: kind === 'write' ? PUT : RANGE,
        [constants.HTTP2_HEADER_CONTENT_TYPE]: 'application/grpc',
        te: 'trailers',
      });
      let status = '';
      stream.on('response', (headers) => {
        status = String(headers['grpc-status'] ?? status);
      });
      stream.on('trailers', (headers: IncomingHttpHeaders) => {
        status = String(headers['grpc-status'] ?? status);
      });
      stream.on('error', reject);
      stream.on('close', () => {
        if (status === '0') {
          resolve();
        } else {
          reject(new Error(`grpc status ${status}`));
        }
      });
      stream.resume();
      stream.end(requestOf(kind, key, value));
    });
}
