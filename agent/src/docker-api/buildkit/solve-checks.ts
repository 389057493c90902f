import type { FrontendSolve, SolveRequest } from '@skep/buildkit';
import { SwarmError } from '@skep/kernel';

/** Rejects the fields of a Solve request that the builder cannot honour. @throws SwarmError `unimplemented` */
export function checkSolveRequest(request: SolveRequest): void {
  const entitlement = request.entitlements.find((name) => name !== 'network.host');
  if (entitlement !== undefined) {
    throw unsupported(`--allow ${entitlement}`, 'only network.host can be allowed');
  }
  const cacheExport = request.cache?.exports.find(({ type }) => type !== 'inline');
  if (cacheExport !== undefined) {
    throw unsupported(`--cache-to type=${cacheExport.type}`, 'use type=inline and push the image');
  }
  if ((request.definition?.def.length ?? 0) > 0) {
    throw unsupported('an LLB definition (Definition)', 'build from a Dockerfile');
  }
  checkSourcePolicies(request.sourcePolicy === null ? [] : [request.sourcePolicy]);
  if (request.sourcePolicySession !== '') {
    throw unsupported('a build policy (SourcePolicySession)', 'build with --policy disabled=true');
  }
  if (request.enableSessionExporter) {
    throw unsupported('EnableSessionExporter', 'list the outputs in Exporters');
  }
  if (Number(request.compatibilityVersion) !== 0) {
    throw unsupported('CompatibilityVersion', 'leave it unset');
  }
}

export function checkSourcePolicies(policies: FrontendSolve['sourcePolicies'] = []): void {
  if (policies.some(({ rules }) => rules.length > 0)) {
    throw unsupported('a source policy (SourcePolicy)', 'unset EXPERIMENTAL_BUILDKIT_SOURCE_POLICY');
  }
}

/** Returns a message for each cache that cannot be imported. As in BuildKit, the build continues without it. */
export function skippedCacheImports({ cache }: SolveRequest): string[] {
  return (cache?.imports ?? [])
    .filter(({ type }) => type !== 'registry')
    .map(({ type }) => `--cache-from type=${type} is not supported and was skipped: use type=registry`);
}

function unsupported(what: string, remedy: string): SwarmError {
  return new SwarmError('unimplemented', `${what.slice(0, 100)} is not supported: ${remedy}`);
}
