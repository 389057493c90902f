import { Logo } from '../../ui/status/slot-bar.tsx';

/**
 * Skeleton that the static page shows until the bundle has loaded. It has no text, because the locale is not known yet.
 */
export function Boot() {
  return (
    <div aria-busy="true" className="flex min-h-dvh">
      <div className="hidden w-14 border-r border-line bg-surface sm:block xl:w-[216px]" />
      <div className="flex flex-1 items-center justify-center">
        <span className="skeleton bg-transparent!">
          <Logo size={36} />
        </span>
      </div>
    </div>
  );
}
