"""The domain CORP (corp.test), as Samba's domain controller or as a mock in this process.

Both are made of the same accounts. The mock adds what Samba does not do: it gives an attribute's values in ranges
([MS-ADTS] 3.1.1.3.1.3.3), applies a size limit to each page, and can withhold tokenGroups.
"""

import base64
import dataclasses
import os
import shutil
import socket
import socketserver
import struct
import threading
import uuid
from typing import Any, Iterator, Optional

from . import ldap
from .ldap import ber, elements, integer
from .process import Run, run_tool, wait_until

DOMAIN, DOMAIN_SID, PASSWORD = "DC=corp,DC=test", "S-1-5-21-7-8-4000000000", "pässword 1 of Corp"
SAMBA_PACKAGES = "samba samba-ad-dc samba-ad-provision samba-dsdb-modules samba-vfs-modules ldb-tools"
SECURITY, DISTRIBUTION = -2147483646, 2  # of global groups
PRESENT = b"\0any"  # in the mock's index, for every entry that has the attribute
Entry = dict[str, list[bytes]]  # by attribute, in lower case


@dataclasses.dataclass
class Account:
    """A user, or with `members` a group. Groups come after their members."""

    name: str
    unit: str
    members: Optional[list["Account"]] = None
    cn: str = ""
    principal: str = ""
    primary: Optional["Account"] = None
    kind: int = SECURITY
    must_change_password: bool = False

    @property
    def dn(self) -> str:
        return f"CN={self.cn or self.name},OU={self.unit},{DOMAIN}"


def has_samba() -> bool:
    return os.geteuid() == 0 and all(shutil.which(name) for name in ("samba", "samba-tool", "ldbadd"))


class Samba:
    """It cannot listen on another port than 389, so it has a loopback address of its own."""

    address = "127.0.38.9"

    def __init__(self, run: Run, accounts: list[Account]) -> None:
        self.url, folder = f"ldap://{self.address}", run.dir / "samba"
        settings = {"server services": "ldap", "interfaces": f"{self.address}/8", "bind interfaces only": "yes"}
        settings.update({"log file": f"{folder}/log", "pid directory": str(folder), "ncalrpc dir": f"{folder}/rpc"})
        settings.update({"vfs objects": "dfs_samba4 acl_xattr xattr_tdb", "tls enabled": "no"})
        run_tool(
            ["samba-tool", "domain", "provision", "-s", run.path("empty.conf", "\n"), f"--targetdir={folder}"]
            + ["--realm=CORP.TEST", "--domain=CORP", f"--domain-sid={DOMAIN_SID}", "--host-name=dc"]
            + ["--dns-backend=NONE", f"--host-ip={self.address}", "--adminpass=Unused password 1"]
            + [f"--option={name}={value}" for name, value in settings.items()],
            timeout=400,
        )
        config = folder / "etc/smb.conf"
        self._tool = ["-H", folder / "private/sam.ldb", f"--configfile={config}"]
        self._add(accounts)
        options = [
            "--foreground",
            "--no-process-group",
            "--model=single",
            "--option=ldap server require strong auth=no",
        ]
        self.process = run.process("samba", ["samba", "-s", config, *options]).start()
        wait_until(self._listens, 120, self.process.tail, every=0.2)

    def _listens(self) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex((self.address, 389)) == 0

    def _add(self, accounts: list[Account]) -> None:
        password = base64.b64encode(f'"{PASSWORD}"'.encode("utf-16-le")).decode()
        units = sorted({one.unit for one in accounts})
        records = [f"dn: OU={unit},{DOMAIN}\nobjectClass: organizationalUnit\n" for unit in units]
        for one in accounts:
            record = f"dn: {one.dn}\nsAMAccountName: {one.name}\n"
            if one.members is None:
                record += f"objectClass: user\nuserAccountControl: 512\nunicodePwd:: {password}\n"
                record += f"userPrincipalName: {one.principal}\n" if one.principal else ""
            else:
                members = one.members + [user for user in accounts if user.primary is one]
                record += f"objectClass: group\ngroupType: {one.kind}\n" + "".join(f"member: {m.dn}\n" for m in members)
            records.append(record)
        run_tool(["ldbadd", *self._tool], "\n".join(records), timeout=400)
        for one in accounts:
            change = f"dn: {one.dn}\nchangetype: modify\nreplace: %s\n%s: %s\n"
            if one.primary:
                group_id = self.ids_of(one.primary)[1].rsplit("-", 1)[1]
                run_tool(["ldbmodify", *self._tool], change % ("primaryGroupID", "primaryGroupID", group_id))
            if one.must_change_password:
                run_tool(["ldbmodify", *self._tool], change % ("pwdLastSet", "pwdLastSet", 0))

    def reset_password(self, account: Account, password: str) -> None:
        value = base64.b64encode(f'"{password}"'.encode("utf-16-le")).decode()
        change = f"dn: {account.dn}\nchangetype: modify\nreplace: unicodePwd\nunicodePwd:: {value}\n"
        run_tool(["ldbmodify", *self._tool], change)

    def disable(self, account: Account) -> None:
        change = f"dn: {account.dn}\nchangetype: modify\nreplace: userAccountControl\nuserAccountControl: 514\n"
        run_tool(["ldbmodify", *self._tool], change)

    def ids_of(self, account: Account) -> tuple[str, str]:
        """objectGUID and objectSid, as Samba's own tools show them."""
        text = run_tool(["ldbsearch", *self._tool, "-b", account.dn, "--scope=base", "objectGUID", "objectSid"])
        entry = ldap.read_ldif(text)[account.dn]
        return entry["objectGUID"][0], entry["objectSid"][0]

    def close(self) -> None:
        self.process.stop()


def _sid(relative: int) -> bytes:
    return b"\1\5\0\0\0\0\0\5" + struct.pack("<5I", *map(int, DOMAIN_SID.split("-")[3:]), relative)


def _texts(**attributes: Any) -> Entry:
    return {name.lower(): [str(value).encode()] for name, value in attributes.items() if value != ""}


class MockDomain(socketserver.ThreadingTCPServer):
    daemon_threads = allow_reuse_address = True
    range_size = 400

    def __init__(self, run: Run, accounts: list[Account]) -> None:
        super().__init__(("127.0.0.1", run.ports.next()), _Handler)
        self.url = f"ldap://127.0.0.1:{self.server_address[1]}"
        self.gives_token_groups = self.gives_later_ranges = True
        self.refusals = {one.dn.lower(): "773" for one in accounts if one.must_change_password}
        configuration = f"CN=Configuration,{DOMAIN}"
        self.entries = {
            "": _texts(objectClass="top", configurationNamingContext=configuration),
            f"CN=CORP,CN=Partitions,{configuration}": _texts(objectClass="crossRef", nETBIOSName="CORP", nCName=DOMAIN),
        }
        everybody = Account("Domain Users", "Users", [])
        self._ids = {everybody.dn: 513, **{one.dn: 1100 + number for number, one in enumerate(accounts)}}
        for one in (everybody, *accounts):
            entry = self.entries[one.dn] = _texts(
                cn=one.cn or one.name, sAMAccountName=one.name, distinguishedName=one.dn
            )
            entry.update(objectguid=[uuid.uuid4().bytes], objectsid=[_sid(self._ids[one.dn])])
            if one.members is None:
                entry.update(_texts(objectClass="user", objectCategory="person", userPrincipalName=one.principal))
                entry.update(_texts(primaryGroupID=self._ids[(one.primary or everybody).dn]))
            else:
                entry.update(_texts(objectClass="group", groupType=one.kind))
            for member in one.members or ():
                entry.setdefault("member", []).append(member.dn.encode())
                self.entries[member.dn].setdefault("memberof", []).append(one.dn.encode())
        for one in accounts:
            if one.members is None:
                self.entries[one.dn]["tokengroups"] = self._token_of(one.dn, (one.primary or everybody).dn)
        self._index: dict[tuple[str, bytes], set[str]] = {}
        for dn, entry in self.entries.items():
            for name, values in entry.items():
                for value in (PRESENT, *values):
                    self._index.setdefault(self._key(name.encode(), value), set()).add(dn)
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def close(self) -> None:
        self.shutdown()
        self.server_close()

    def handle_error(self, *_: Any) -> None:
        pass  # the other side went away

    def ids_of(self, account: Account) -> tuple[str, str]:
        guid = uuid.UUID(bytes_le=self.entries[account.dn]["objectguid"][0])
        return str(guid), f"{DOMAIN_SID}-{self._ids[account.dn]}"

    def _token_of(self, user: str, primary: str) -> list[bytes]:
        found, waiting = {primary}, [user, primary]
        while waiting:
            for group in map(bytes.decode, self.entries[waiting.pop()].get("memberof", ())):
                if group not in found and int(self.entries[group]["grouptype"][0]) < 0:
                    found.add(group)
                    waiting.append(group)
        return [_sid(self._ids[group]) for group in sorted(found)]

    @staticmethod
    def _key(name: bytes, value: bytes) -> tuple[str, bytes]:
        return name.decode().lower(), value if name.lower() == b"objectsid" else value.lower().strip()

    def _matching(self, tag: int, body: bytes) -> set[str]:
        if tag == 0x87:
            return self._index.get(self._key(body, PRESENT), set())
        parts = list(elements(body))
        if tag > 0xA2:
            return self._index.get(self._key(parts[0][1], parts[1][1]), set()) if tag == 0xA3 else set()
        first, *others = (self._matching(*part) for part in parts)
        if tag == 0xA2:
            return set(self.entries) - first
        return first.intersection(*others) if tag == 0xA0 else first.union(*others)

    def bind(self, name: str, password: str) -> bytes:
        is_known = name.lower() in (dn.lower() for dn in self.entries)
        reason = self.refusals.get(name.lower()) if is_known and password == PASSWORD else "52e"
        message = f"80090308: LdapErr: comment: AcceptSecurityContext error, data {reason}, v4563" if reason else ""
        return ber(0x61, integer(49 if reason else 0, 10), ber(4), ber(4, message))

    def _attributes(self, dn: str, wanted: list[str], scope: int) -> Iterator[tuple[str, list[bytes]]]:
        for description in wanted:
            name, _, asked = description.partition(";range=")
            values, low = self.entries[dn].get(name.lower(), []), int(asked.split("-")[0] or 0)
            is_withheld = name.lower() == "tokengroups" and (scope != 0 or not self.gives_token_groups)
            if not values or is_withheld or (low and not self.gives_later_ranges):
                continue
            if not asked and len(values) <= self.range_size:
                yield name, values
                continue
            if not asked:
                yield name, []
            end = low + self.range_size
            yield f"{name};range={low}-{end - 1 if end < len(values) else '*'}", values[low:end]

    def search(self, parts: list[tuple[int, bytes]], paging: Optional[bytes]) -> Iterator[bytes]:
        base, scope, limit = parts[0][1].decode().lower(), parts[1][1][0], int.from_bytes(parts[3][1], "big")
        wanted = [name.decode() for _, name in elements(parts[7][1])]
        found = [dn for dn in self._matching(*parts[6]) if dn.lower() == base or scope and dn.lower().endswith(base)]
        found, control = sorted(found), b""
        if paging is not None:
            size, cookie = (content for _, content in elements(paging))
            first = int(cookie or 0)
            end = first + int.from_bytes(size, "big")
            control = ldap.paging(0, b"%d" % end if first < end < len(found) else b"")
            found = found[first:end]
        for dn in found[: limit or None]:
            pairs = self._attributes(dn, wanted, scope)
            encoded = (ber(0x30, ber(4, name), ber(0x31, *(ber(4, one) for one in values))) for name, values in pairs)
            yield ber(0x64, ber(4, dn), ber(0x30, *encoded))
        yield ber(0x65, integer(4 if 0 < limit < len(found) else 0, 10), ber(4), ber(4)) + control


class _Handler(socketserver.StreamRequestHandler):
    server: MockDomain
    disable_nagle_algorithm = True

    def handle(self) -> None:
        while len(head := self.rfile.read(2)) == 2:
            size = head[1] if head[1] < 128 else int.from_bytes(self.rfile.read(head[1] & 0x7F), "big")
            (_, number), (tag, body), *controls = elements(self.rfile.read(size))
            parts, paging = list(elements(body)), None
            if tag == 0x60:
                replies = [self.server.bind(parts[1][1].decode(), parts[2][1].decode())]
            elif tag == 0x63:
                for _, paging in controls:
                    for _level in range(3):  # the control, its value, and the sequence in that
                        paging = list(elements(paging))[-1][1]
                replies = list(self.server.search(parts, paging))
            else:
                return
            self.wfile.write(b"".join(ber(0x30, ber(2, number), reply) for reply in replies))
