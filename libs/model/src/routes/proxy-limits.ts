/** The range of `ProxySettings.maxHeaderBytes`. HAProxy allocates all its buffers in this size. */
export const PROXY_HEADER_BYTES = { min: 16_384, default: 18_432, max: 131_072 } as const;
