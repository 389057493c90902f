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

/** Returns a warning for each optional feature that the build continues without, as it would on an older BuildKit. */
export function solveWarnings({ cache, sourcePolicySession, frontendAttrs }: SolveRequest): string[] {
  const warnings = (cache?.imports ?? [])
    .filter(({ type }) => type !== 'registry')
    .map(({ type }) => `--cache-from type=${type} is not supported and was skipped: use type=registry`);
  // For a context that is not a local directory, buildx names a session even if there is no policy.
  if (sourcePolicySession !== '' && frontendAttrs['context'] === undefined) {
    warnings.push('build policies are not enforced: use --policy strict=true to fail the build instead');
  }
  return warnings;
}

function unsupported(feature: string, remedy: string): SwarmError {
  return new SwarmError('unimplemented', `${feature.slice(0, 100)} is not supported: ${remedy}`);
}
