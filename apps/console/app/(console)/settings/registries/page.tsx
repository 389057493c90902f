import { RegistriesScreen } from '../../../../features/registries/registries-screen.tsx';

export default function RegistriesPage() {
  return <RegistriesScreen />;
}
