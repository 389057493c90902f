import { routes } from '../../navigation/routes.ts';
import { EntityLink } from '../../ui/layout/page.tsx';

interface LinkProps {
  readonly name: string;
  readonly className?: string;
}

export function NodeLink({ name, id, ...link }: LinkProps & { readonly id: string }) {
  return (
    <EntityLink {...link} href={routes.node({ name, id })}>
      {name}
    </EntityLink>
  );
}

export function ServiceLink({ name, ...link }: LinkProps) {
  return (
    <EntityLink {...link} href={routes.service({ name })}>
      {name}
    </EntityLink>
  );
}
