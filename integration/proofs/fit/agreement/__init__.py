"""One suite of cases through every way in. Two ways may differ only as :mod:`.allowed` lists."""
