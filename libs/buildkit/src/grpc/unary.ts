import type { Codec } from '../messages/codec.ts';
import type { GrpcCall, GrpcMethod } from './server.ts';
import { GRPC, GrpcError } from './status.ts';

/** Creates a method that receives one request and can stream responses. */
export function onRequest<Q>(
  question: Codec<Q>,
  serve: (request: Q, call: GrpcCall) => Promise<void>,
): GrpcMethod {
  return async (call) => {
    for await (const message of call.messages) {
      await serve(question.decode(message), call);
      return;
    }
    throw new GrpcError(GRPC.internal, 'the call has no request');
  };
}

/** Creates a method with one request and one response. */
export function answering<Q, A>(
  question: Codec<Q>,
  answer: Codec<A>,
  serve: (request: Q, call: GrpcCall) => Promise<Partial<A>> | Partial<A>,
): GrpcMethod {
  return onRequest(question, async (request, call) => {
    await call.send(answer.encode(await serve(request, call)));
  });
}
