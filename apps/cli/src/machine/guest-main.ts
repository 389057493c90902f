import { serveGuestTunnel } from './guest.ts';

/** A separate entry point, because the full CLI takes half a minute to start under emulation. */
serveGuestTunnel(process.argv[2] ?? '');
