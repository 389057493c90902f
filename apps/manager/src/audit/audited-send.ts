import type { CredentialUse } from '@skep/controlplane';
import type { sendJson } from '@skep/controlplane/vault';

type SendJson = typeof sendJson;

/** Audits each request as a use of the stored credential that it carries. `kind` names that credential. */
export function auditedSend(
  send: SendJson,
  kind: 'vault' | 'previews',
  record: (use: CredentialUse) => Promise<void>,
): SendJson {
  return async (request) => {
    const { host } = request.url;
    const response = await send(request);
    const error = response.status === 401 ? 'the server rejected it' : undefined;
    void record({ target: { kind, name: host }, sentTo: host, error });
    return response;
  };
}
