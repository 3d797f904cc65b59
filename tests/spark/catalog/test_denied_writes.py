"""Every write on a read-only server, and for a user who must name an owner. JUnit has the syntax."""

from __future__ import annotations

import re

import pytest

from tests.harness.every_write import LARGE, assert_each_is_rejected, create_tables, writes
from tests.harness.gateway import Gateway

pytestmark = pytest.mark.spark
HEADER = b"X-QWP-Owned-By: the%20team\r\n"


class ExternalUser(Gateway):
    """Imitates QuestDB Enterprise for a user of OIDC. The server behind it knows no owners."""

    def __init__(self, server):
        super().__init__(server)
        self.sql_error = "OWNED BY clause is required for external users"
        self.status = self._require_owner
        self.before = self._translate
        self.upgrades_with_owner = set()

    @staticmethod
    def _require_owner(request):
        creates = re.search(r"(?i)query=(CREATE|ALTER TABLE \S+ ADD)", request)
        return 400 if creates and "/*owned*/&" not in request else None

    def _translate(self, data):
        if data.startswith(b"GET /write/v4"):
            self.upgrades_with_owner.add(HEADER in data)
        if data.startswith(b"HTTP/1.1 101"):
            return data.replace(b"\r\n", b"\r\n" + HEADER, 1)
        return data.replace(b"+OWNED+BY+%27the+team%27", b"+%2F*owned*%2F")


def test_an_external_user_writes_only_with_owned_by(spark, server, table, tmp_path):
    create_tables(server, table)
    with ExternalUser(server) as gateway:
        unowned = writes(spark, f"a_{table}", table, tmp_path, addr=gateway.addr)
        assert_each_is_rejected(unowned, "Set owned_by")
    with ExternalUser(server) as gateway:
        options = {"addr": gateway.addr, "owned_by": "the team"}
        for write in writes(spark, f"b_{table}", table, tmp_path, **options).values():
            write()
    assert gateway.upgrades_with_owner == {True}
    assert [one for one in gateway.requests if gateway.status(one)] == []
    server.assert_count(f"{table}_large", LARGE)
    server.assert_count(f"{table}_staged", LARGE)
    for name, values in ((table, [2, 3, 4, 5]), (f"{table}_keys", [6])):
        server.settle(name)
        assert server.sql(f"SELECT v FROM {name}") == [[value] for value in values]


def test_a_server_without_owners_rejects_owned_by(spark, server, table, tmp_path):
    create_tables(server, table)
    each = writes(spark, f"c_{table}", table, tmp_path, addr=server.addr, owned_by="team")
    for kind in ("append", "overwrite", "ADD COLUMN", "execute"):
        with pytest.raises(Exception, match="remove owned_by"):
            each[kind]()


def test_a_read_only_server_is_named(spark, server, table, tmp_path):
    create_tables(server, table)
    change = re.compile("query=(CREATE|ALTER|DROP|INSERT|RENAME|TRUNCATE)")
    with Gateway(server) as gateway:
        gateway.sql_error = "replica access is read-only"
        gateway.status = lambda request: 403 if change.search(request) else None
        each = writes(spark, f"d_{table}", table, tmp_path, addr=gateway.addr)
        assert_each_is_rejected(each, "The server is read-only")
