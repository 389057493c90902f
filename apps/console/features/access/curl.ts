/** Builds a curl command for the API at the console's origin. Managers on loopback serve plain HTTP. */
export function curlCommand(origin: string, path: string, parts: readonly string[]): string {
  const caOptions = origin.startsWith('https:') ? ['--cacert ca.pem'] : [];
  return ['curl', ...caOptions, ...parts, `${origin}/api/v1${path}`].join(' ');
}

/**
 * Builds the command that writes the CA certificate to the file that {@link curlCommand} reads. Undefined without TLS.
 */
export function saveCaCommand(origin: string, certificatePem: string | undefined): string | undefined {
  return origin.startsWith('https:') && certificatePem !== undefined
    ? `cat > ca.pem <<'END'\n${certificatePem.trim()}\nEND`
    : undefined;
}
