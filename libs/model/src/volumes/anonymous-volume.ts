/** The engine names an anonymous volume with 64 hexadecimal digits. */
export const isAnonymousVolumeName = (name: string): boolean => /^[\da-f]{64}$/.test(name);
