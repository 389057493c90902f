import { z } from 'zod';

import { Role } from '@skep/model';

import { NoContent, endpoint } from '../schemas/endpoint.ts';

const UserCode = z.string().min(1).max(32);

/** A `swarm login` that waits for its approval. */
export const CliLoginView = z.strictObject({
  /** As the client reports it. */
  hostname: z.string(),
  /** The client's address. */
  from: z.string(),
  days: z.int(),
});
export type CliLoginView = z.infer<typeof CliLoginView>;

export const cliLoginEndpoints = {
  startCliLogin: endpoint({
    method: 'POST',
    path: '/cli-logins',
    tag: 'session',
    summary: 'Start a CLI login. A user approves it by entering `userCode` at `url` within 10 minutes',
    access: 'public',
    scope: 'account',
    status: 201,
    body: z.strictObject({
      hostname: z.string().regex(/^[\w.-]{1,64}$/, 'must be a host name of at most 64 characters'),
      /** The URL at which the client reaches the manager. */
      origin: z.string().max(1024),
      days: z.int().min(1).max(366),
    }),
    response: z.strictObject({
      /** The secret with which the client polls. */
      deviceCode: z.string(),
      userCode: z.string(),
      url: z.string(),
      expiresInMs: z.int(),
    }),
    example: { hostname: 'laptop', origin: 'https://10.0.0.1:8377', days: 30 },
  }),
  pollCliLogin: endpoint({
    method: 'POST',
    path: '/cli-logins/token',
    tag: 'session',
    summary: 'Get the token of an approved CLI login, once. `login` is null while the approval is pending',
    access: 'public',
    scope: 'account',
    body: z.strictObject({ deviceCode: z.string().max(200) }),
    response: z.strictObject({
      login: z.strictObject({ token: z.string(), user: z.string(), role: Role }).nullable(),
    }),
    example: { deviceCode: '...' },
  }),
  findCliLogin: endpoint({
    method: 'POST',
    path: '/cli-logins/lookup',
    tag: 'session',
    summary: 'Get the pending CLI login with a user code. Requires a browser session',
    access: 'token.own',
    scope: 'account',
    body: z.strictObject({ userCode: UserCode }),
    response: CliLoginView,
    example: { userCode: 'BCDF-GHJK' },
  }),
  decideCliLogin: endpoint({
    method: 'POST',
    path: '/cli-logins/decision',
    tag: 'session',
    summary: 'Approve or deny a CLI login. Requires a browser session',
    access: 'token.own',
    scope: 'account',
    status: 204,
    body: z.strictObject({ userCode: UserCode, isApproved: z.boolean() }),
    response: NoContent,
    example: { userCode: 'BCDF-GHJK', isApproved: true },
  }),
};
