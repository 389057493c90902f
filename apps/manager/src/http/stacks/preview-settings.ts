import type { BodyOf } from '@skep/contract';
import { forgeRepositoryOf, type ForgeRepository } from '@skep/controlplane/forge';
import { requestedVariables } from '@skep/controlplane/gitops';
import { defined, isDeepEqual } from '@skep/kernel';
import { PREVIEW_DEFAULTS, PreviewOptions, type StackGit } from '@skep/model';
import { invalidField } from '@skep/orchestrator/core/commands/env';

import { validateValue } from '../../request/validate.ts';

type Patch = BodyOf<'updatePreviews'>;

const VARIABLES_BYTES_MAX = 64 * 1024;

/** Applies a patch to the stored options or the defaults. @throws SwarmError `invalid_argument`. */
export function patchedOptions({ previews }: StackGit, patch: Patch): PreviewOptions {
  const {
    token: _token,
    forge: _kind,
    apiUrl: _url,
    resetPassword: _reset,
    variableChanges = {},
    ...fields
  } = patch;
  const { forge: _forge, owner: _owner, password: _password, setAtMs: _time, ...stored } = previews ?? {};
  if (previews === undefined && fields.domain === undefined) {
    throw invalidField('domain', 'previews need a domain, such as preview.example.com', 'required');
  }
  const variables = requestedVariables({ variableChanges }, previews?.variables);
  if (JSON.stringify(variables).length > VARIABLES_BYTES_MAX) {
    throw invalidField('variableChanges', 'the variables exceed 64 KiB; store large values in secrets');
  }
  const changes = Object.entries(fields).map(([key, value]) => [key, value ?? undefined] as const);
  const defaults = { ...PREVIEW_DEFAULTS, pullRequests: true, branches: [] };
  return validateValue(
    PreviewOptions,
    defined({ ...defaults, ...stored, ...Object.fromEntries(changes), variables }),
  );
}

/** Returns the repository for a new token, or undefined if the stored one stays or is removed. */
export function changedRepository(
  { address, previews }: StackGit,
  patch: Patch,
): ForgeRepository | undefined {
  const stored = previews?.forge;
  if (typeof patch.token !== 'string' && (patch.forge ?? patch.apiUrl) === undefined) {
    return undefined;
  }
  const kind = patch.forge ?? stored?.kind;
  const repository = forgeRepositoryOf(address, {
    kind,
    apiUrl: patch.apiUrl ?? (kind === stored?.kind ? stored?.apiUrl : undefined),
  });
  if (typeof patch.token === 'string') {
    return repository;
  }
  // Otherwise a user could have the stored token sent to another server.
  if (!isDeepEqual([repository.kind, repository.apiUrl], [stored?.kind, stored?.apiUrl])) {
    throw invalidField('token', 'a new Git server needs a token; send one with its address', 'required');
  }
  return undefined;
}
