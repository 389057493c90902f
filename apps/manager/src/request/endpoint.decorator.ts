import {
  HttpCode,
  RequestMapping,
  RequestMethod,
  SetMetadata,
  applyDecorators,
  createParamDecorator,
  type ExecutionContext,
} from '@nestjs/common';
import type { Request } from 'express';

import {
  API_PREFIX,
  ENDPOINTS,
  type Endpoint as TableRow,
  type Operation,
  type RequestOf,
} from '@skep/contract';

import { actorOf } from '../access/principal.ts';
import { contextOf, type Caller } from './request-context.ts';
import { validate } from './validate.ts';

export const OPERATION_KEY = 'skep:operation';

/** Binds a method to an operation of the contract's endpoint table: method, path, status, permission and schemas. */
export function Handles(operation: Operation): MethodDecorator {
  const row: TableRow = ENDPOINTS[operation];
  return applyDecorators(
    RequestMapping({ path: API_PREFIX + row.path, method: RequestMethod[row.method] }),
    HttpCode(row.status),
    SetMetadata(OPERATION_KEY, operation),
  );
}

/** Returns the operation of a handler, or undefined for handlers outside the table (health checks, metrics). */
export function operationOf(context: ExecutionContext): Operation | undefined {
  return Reflect.getMetadata(OPERATION_KEY, context.getHandler()) as Operation | undefined;
}

/** The validated path parameters, query and body of the request, as `RequestOf<operation>`. */
export const Input = createParamDecorator((_: unknown, context: ExecutionContext): RequestOf<Operation> => {
  const operation = operationOf(context);
  if (operation === undefined) {
    throw new Error('Input is for methods with Handles');
  }
  const request = context.switchToHttp().getRequest<Request>();
  const input = validate(ENDPOINTS[operation], request);
  return (contextOf(request).qualify?.(input) ?? input) as RequestOf<Operation>;
});

/** Parameter decorator that injects the authenticated {@link Caller}. */
export const From = createParamDecorator((_: unknown, context: ExecutionContext): Caller => {
  const { principal, requestId } = contextOf(context.switchToHttp().getRequest<Request>());
  const operation = operationOf(context);
  if (principal === undefined || operation === undefined) {
    throw new Error('From is for operations that need a sign-in');
  }
  return { principal, actor: actorOf(principal), requestId, access: ENDPOINTS[operation].access };
});
