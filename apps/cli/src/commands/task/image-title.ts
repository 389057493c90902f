/** Formats an image for a table. Like the Docker CLI, it omits the digest when there is a tag. */
export const imageTitle = (image: string): string => image.replace(/(:[^/@]+)@.*$/, '$1');
