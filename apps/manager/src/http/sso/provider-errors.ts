import { errorMessage, escapeLine, isSwarmError, stringAt } from '@skep/kernel';

const DESCRIPTION_CHARS_MAX = 300;

/** Returns the OAuth error code in an error of `openid-client`, such as `invalid_grant`. */
export function oauthCodeOf(error: unknown): string | undefined {
  if (!(error instanceof Error)) {
    return undefined;
  }
  // With a `WWW-Authenticate` header, the cause is the list of its challenges.
  const challenge: unknown = Array.isArray(error.cause) ? error.cause[0] : undefined;
  return stringAt(error, 'error') ?? stringAt(challenge, 'parameters', 'error');
}

export function httpStatusOf(error: unknown): number | undefined {
  if (!(error instanceof Error)) {
    return undefined;
  }
  const { status } = error.cause instanceof Response ? error.cause : (error as { status?: number });
  return status;
}

/** Describes an error of `openid-client`, whose own message is generic. The result contains no tokens. */
export function describeProviderError(error: unknown): string {
  const cause = error instanceof Error ? error.cause : undefined;
  if (isSwarmError(error) || isSwarmError(cause)) {
    return errorMessage(isSwarmError(error) ? error : cause);
  }
  const [code, status] = [oauthCodeOf(error), httpStatusOf(error)];
  const description = stringAt(error, 'error_description');
  const issuer = stringAt(cause, 'attribute') === 'issuer' ? stringAt(cause, 'body', 'issuer') : undefined;
  let text = errorMessage(cause instanceof Error ? cause : error);
  if (code !== undefined) {
    text = `the provider returned ${code}${description === undefined ? '' : ` (${description})`}`;
  } else if (issuer !== undefined) {
    text = `the provider reports the issuer ${issuer}; set that as the issuer`;
  } else if (status !== undefined) {
    text = `the provider returned HTTP ${String(status)}${status === 200 ? ' without JSON' : ''}`;
  }
  return escapeLine(text.slice(0, DESCRIPTION_CHARS_MAX));
}
