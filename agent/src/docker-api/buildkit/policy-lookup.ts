import { FRONTEND, GRPC, GrpcError, type FrontendSolve } from '@skep/buildkit';

/** Capabilities that buildx requires to look for a policy file in a remote context. Without them it does not build. */
export const POLICY_LOOKUP_CAPABILITIES = [
  'constraints',
  'platform',
  'file.base',
  'meta.description',
  'source.http',
  'source.git',
  'source.git.fullurl',
  'source.git.httpauth',
  'source.git.keepgitdir',
  'source.git.knownsshhosts',
  'source.git.mountsshsock',
  'source.git.subdir',
];

/** Whether the request only names a Git or HTTP source: the source, an optional unpack step and the terminal step. */
export function isRemoteSource({ frontend, definition }: FrontendSolve): boolean {
  const [first, ...rest] = definition?.def ?? [];
  return (
    frontend === '' &&
    first !== undefined &&
    rest.length <= 2 &&
    /^(?:git|https?):\/\//.test(FRONTEND.step.decode(first).source?.identifier ?? '')
  );
}

/**
 * The response to StatFile on a remote source. The builder does not enforce policies, so it offers no policy file: buildx
 * then skips the optional default policy and fails if the user named one.
 */
export function remoteFileError(path: string): GrpcError {
  const name = path.slice(0, 200);
  return path.endsWith('.rego')
    ? new GrpcError(GRPC.notFound, `${name} not found: policies in a remote context are not supported`)
    : new GrpcError(GRPC.unknown, `reading ${name} from a remote source is not supported: use a local copy`);
}
