import { z } from 'zod';

import { SsoOptions, SsoStatus } from '@skep/model';

import { endpoint } from '../schemas/endpoint.ts';
import { Removed, changed } from '../schemas/query.ts';

/** The single sign-on settings without the client secret, and the result of the last verification. */
export const SsoView = z.strictObject({
  ...SsoOptions.shape,
  ...SsoStatus.shape,
  hasClientSecret: z.boolean(),
  /** Register these at the provider. */
  redirectUris: z.array(z.string()),
});
export type SsoView = z.infer<typeof SsoView>;

export const ssoEndpoints = {
  getSso: endpoint({
    method: 'GET',
    path: '/sso',
    tag: 'sso',
    summary: 'Get the single sign-on settings and status. `item` is null if it is not configured',
    access: 'user.read',
    scope: 'cluster',
    isAtLeader: true,
    response: z.strictObject({ item: SsoView.nullable() }),
  }),
  patchSso: endpoint({
    method: 'PATCH',
    path: '/sso',
    tag: 'sso',
    summary:
      'Set up or change single sign-on. An omitted field keeps its value. An empty `clientSecret` or `caPem` removes it',
    access: 'user.write',
    scope: 'cluster',
    body: z.strictObject({
      ...SsoOptions.partial().shape,
      /** It is never returned. A new `issuer` or `caPem` requires it again. */
      clientSecret: z.string().max(4096).optional(),
    }),
    response: changed(SsoView),
    example: {
      issuer: 'https://login.example.com/realms/company',
      clientId: 'skep',
      clientSecret: 'secret',
      roleMappings: [{ group: 'platform', role: 'admin' }],
    },
  }),
  removeSso: endpoint({
    method: 'DELETE',
    path: '/sso',
    tag: 'sso',
    summary: 'Turn off single sign-on. The users of the provider lose access',
    access: 'user.write',
    scope: 'cluster',
    response: Removed,
  }),
  testSso: endpoint({
    method: 'POST',
    path: '/sso/test',
    tag: 'sso',
    summary:
      "Test the provider's metadata, signing keys and token endpoint. Returns the error if the test fails",
    access: 'user.write',
    scope: 'cluster',
    response: z.strictObject({
      /** The scopes that a sign-in requests. */
      scopes: z.array(z.string()),
    }),
  }),
  startSsoSignIn: endpoint({
    method: 'POST',
    path: '/session/sso/request',
    tag: 'session',
    summary: 'Start a single sign-on. Open `url` in the browser, and keep `request` for 10 minutes',
    access: 'public',
    scope: 'account',
    status: 201,
    body: z.strictObject({
      /** The origin of the console to which the provider returns. */
      origin: z.string().max(1024),
    }),
    response: z.strictObject({ url: z.string(), request: z.string() }),
    example: { origin: 'https://skep.example.com' },
  }),
  finishSsoSignIn: endpoint({
    method: 'POST',
    path: '/session/sso',
    tag: 'session',
    summary: "Sign in with the provider's response. Requires `X-Requested-With`, and sets the session cookie",
    access: 'public',
    scope: 'account',
    status: 201,
    body: z.strictObject({
      request: z.string().max(4096),
      /** The query string with which the provider redirected the browser. */
      query: z.string().max(16_384),
    }),
    response: z.strictObject({ name: z.string() }),
    example: { request: '...', query: 'code=...&state=...' },
  }),
};
