import { createHash } from 'node:crypto';

import { FRONTEND, type Definition } from '@skep/buildkit';

const IMAGE_SCHEME = 'docker-image://';

/**
 * Encodes an image as an LLB definition. A client that bases one target on another passes the first result to the
 * second build in this form, without inspecting it.
 */
export function imageDefinition(
  imageId: string,
  platform: { readonly architecture: string; readonly os: string },
): Definition {
  const source = Buffer.from(
    FRONTEND.step.encode({
      source: { identifier: `${IMAGE_SCHEME}${imageId}` },
      platform: { ...platform, variant: '' },
    }),
  );
  const digest = `sha256:${createHash('sha256').update(source).digest('hex')}`;
  const terminal = FRONTEND.step.encode({ inputs: [{ digest, index: 0 }] });
  return { def: [source, terminal], metadata: { [digest]: {} } };
}

/** Returns the image of a definition from {@link imageDefinition}, or undefined for any other definition. */
export function imageOfDefinition(definition: Definition): string | undefined {
  for (const bytes of definition.def) {
    const identifier = FRONTEND.step.decode(bytes).source?.identifier ?? '';
    if (identifier.startsWith(IMAGE_SCHEME)) {
      return identifier.slice(IMAGE_SCHEME.length);
    }
  }
  return undefined;
}
