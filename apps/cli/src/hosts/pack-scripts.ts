/**
 * Scripts that package the local installation without root. `$1` is an empty work directory and `$2` the output file.
 * `$root` prefixes every path that is read, for tests. The package contains the shipped configuration, not local
 * changes.
 */

/** Packs an installation made by install.sh. */
export const PACK_ARCHIVE = `
set -e
umask 022
library=$root/usr/lib/skep
files=$1/skep/files
mkdir -p "$files/usr/lib"
cp -R "$library" "$files/usr/lib/skep"
mv "$files/usr/lib/skep/install.sh" "$1/skep/"
if [ -d "$files/usr/lib/skep/shipped/etc" ]; then
  mv "$files/usr/lib/skep/shipped/etc" "$files/etc"
fi
rm -rf "$files/usr/lib/skep/shipped" "$files/usr/lib/skep/installed-files" "$files/usr/lib/skep/created-directories"
grep -v '^/etc/' "$library/installed-files" | while read -r path; do
  mkdir -p "$(dirname "$files$path")"
  cp "$root$path" "$files$path"
done
tar --owner=0 --group=0 --numeric-owner -C "$1" -c skep | gzip -1 >"$2"
`;

/** Packs an installation made by dpkg. */
export const PACK_DEB = `
set -e
umask 022
database=$root/var/lib/dpkg
query() {
  dpkg-query --admindir="$database" "$@"
}
tree=$1/tree
mkdir -p "$tree/DEBIAN"
# Administrators may have excluded documentation.
query --listfiles skep | grep -v '^/etc/' | while read -r path; do
  if [ "$path" != /. ] && { [ -e "$root$path" ] || [ -L "$root$path" ]; }; then
    echo "\${path#/}"
  fi
done >"$1/list"
tar -C "$root/" --no-recursion -c -T "$1/list" | tar -C "$tree" -x
for name in preinst postinst prerm postrm md5sums triggers; do
  if [ -f "$database/info/skep.$name" ]; then
    cp "$database/info/skep.$name" "$tree/DEBIAN/$name"
  fi
done
query --showformat '\${Conffiles}\\n' --show skep | while read -r path sum rest; do
  for source in "$root$path" "$root/usr/lib/skep/shipped$path"; do
    if [ -n "$path" ] && [ "$(md5sum <"$source" | cut -d' ' -f1)" = "$sum" ]; then
      mkdir -p "$(dirname "$tree$path")"
      cp "$source" "$tree$path"
      echo "$path" >>"$tree/DEBIAN/conffiles"
      break
    fi
  done
done 2>/dev/null
query --status skep |
  awk '/^[^ ]/ { own = $1 == "Status:" || $1 == "Conffiles:" } !own' >"$tree/DEBIAN/control"
dpkg-deb --root-owner-group -Zgzip -z1 --build "$tree" "$2" >/dev/null
`;
