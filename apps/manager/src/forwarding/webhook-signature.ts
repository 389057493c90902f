import type { IncomingHttpHeaders } from 'node:http';

/** How a webhook request proves knowledge of the secret. */
export type WebhookProof =
  /** HMAC-SHA256 of the body: GitHub, Gitea, Forgejo, Bitbucket. */
  | { readonly type: 'signature'; readonly hex: string }
  /** The secret itself: GitLab, and `Authorization: Bearer` of CI jobs. */
  | { readonly type: 'secret'; readonly text: string };

/** Returns the proof in the headers, if any. */
export function proofOf(headers: IncomingHttpHeaders): WebhookProof | undefined {
  for (const name of ['x-hub-signature-256', 'x-hub-signature', 'x-gitea-signature', 'x-forgejo-signature']) {
    const value = headers[name];
    const hex = typeof value === 'string' ? /^(?:sha256=)?([0-9a-f]{64})$/i.exec(value)?.[1] : undefined;
    if (hex !== undefined) {
      return { type: 'signature', hex };
    }
  }
  const token = headers['x-gitlab-token'];
  const text = typeof token === 'string' ? token : /^Bearer +(\S+)$/i.exec(headers.authorization ?? '')?.[1];
  return text === undefined ? undefined : { type: 'secret', text };
}
