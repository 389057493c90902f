const SUGGESTIONS_MAX = 6;

/** Splits `repository:tag`. Returns undefined before the colon, for a digest, and for what may be a registry's port. */
export function splitAtTag(image: string): { readonly repository: string; readonly tag: string } | undefined {
  const [, repository, tag = ''] = /^([^\s@]+):([\w.-]*)$/.exec(image.trim()) ?? [];
  const isHost = /^(?:localhost|[^/]*[.[][^/]*)$/.test(repository ?? '') && /^\d*$/.test(tag);
  return repository === undefined || isHost ? undefined : { repository, tag };
}

/** Returns the typed tag if it exists, then the tags that start with it, then those that contain it. */
export function matchingTags(tags: readonly string[], typed: string): string[] {
  const found = tags.filter((tag) => tag.includes(typed));
  const rank = (tag: string) => Number(tag !== typed) + Number(!tag.startsWith(typed));
  return found.sort((a, b) => rank(a) - rank(b)).slice(0, SUGGESTIONS_MAX);
}
