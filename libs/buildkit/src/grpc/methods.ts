import type { Codec } from '../messages/codec.ts';
import type { GrpcCall, GrpcMethod } from './server.ts';
import { GRPC, GrpcError } from './status.ts';

export function serverStreamingMethod<Req>(
  requestCodec: Codec<Req>,
  handle: (request: Req, call: GrpcCall) => Promise<void>,
): GrpcMethod {
  return async (call) => {
    for await (const message of call.messages) {
      await handle(requestCodec.decode(message), call);
      return;
    }
    throw new GrpcError(GRPC.internal, 'the call has no request');
  };
}

/** Creates a method with one request and one response. */
export function unaryMethod<Req, Res>(
  requestCodec: Codec<Req>,
  responseCodec: Codec<Res>,
  handle: (request: Req, call: GrpcCall) => Promise<Partial<Res>> | Partial<Res>,
): GrpcMethod {
  return serverStreamingMethod(requestCodec, async (request, call) => {
    await call.send(responseCodec.encode(await handle(request, call)));
  });
}
