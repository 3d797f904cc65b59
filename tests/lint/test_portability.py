"""Scripts avoid what the Bash 3.2, GNU make 3.81 and BSD tools of macOS lack. A checkout keeps its bytes anywhere."""

import hashlib
import re
import shutil
import subprocess

import pytest

from tests.harness.reports import REPOSITORY

SCRIPTS = [REPOSITORY / "Makefile", REPOSITORY / ".ci/run", *sorted(REPOSITORY.glob("tools/*.sh"))]
UNPORTABLE = {
    # Bash 4.
    r"\b(mapfile|readarray|coproc|globstar|wait -n)\b": "mapfile -t lines",
    r"\b(declare|local) -\w*[Aglnu]": "declare -A seen",
    r"\$\{\w+(,|\^|@\w|\[-)": "echo ${name,,}",
    r"\|&|&>>|;&|\[ -v ": "make |& tee log",
    # GNU make 3.82 and 4.
    r"^\.(ONESHELL|SHELLFLAGS|RECIPEPREFIX)|^\w+ *(!|::)=|^undefine ": "NOW != date",
    # GNU's tools. tools/env.sh has checksum and real_path.
    r"\b((sha\d+|md5)sum|nproc|realpath|tac|flock|timeout \d+)\b": "sha256sum file",
    r"\b(readlink -[efm]|xargs -[dr]|stat -c|date -d|grep -\w*P|head -n -)": "readlink -f file",
    r"\bsed -\w*[irz]\b|\bsed [^']*'[^']*\\[sw+?|]": "sed -i s/a/b/ file",
    r"\bfind .* -(printf|regextype)|\b(cp|mv|rm|ln|mkdir|mktemp) --\w": "cp --parents a b",
}
"""Each pattern has an example."""


def unportable(script):
    lines = [re.sub(r"(^|\s)#.*", "", line) for line in script.splitlines()]
    # Under `set -u`, Bash 3.2 takes an empty array for unset. ${a[@]+"${a[@]}"} is safe.
    arrays = [rf'(?<!\+")\$\{{{name}\[[@*]\]\}}' for name in re.findall(r"(\w+)=\(\)", script)]
    return [line for line in lines if any(re.search(one, line) for one in [*UNPORTABLE, *arrays])]


@pytest.mark.parametrize("script", SCRIPTS, ids=lambda path: path.name)
def test_a_script_suits_macos(script):
    assert unportable(script.read_text(encoding="utf-8")) == []


def test_the_examples_are_found():
    examples = [*UNPORTABLE.values(), 'words=(); echo "${words[@]}"']
    assert unportable("\n".join(examples)) == examples


def test_the_stand_ins_for_gnu_tools(tmp_path):
    file = tmp_path / "a folder/file"
    file.parent.mkdir()
    file.write_bytes(b"text")
    (tmp_path / "relative").symlink_to("a folder/file")
    (tmp_path / "absolute").symlink_to(tmp_path / "relative")
    script = '. tools/env.sh; real_path ""; real_path "$0"; checksum sha256 <"$0"'
    command = ["/bin/bash", "-euc", script, tmp_path / "absolute"]
    printed = subprocess.check_output(command, cwd=REPOSITORY, text=True)
    assert printed.splitlines() == [str(file), hashlib.sha256(b"text").hexdigest()]


def test_git_for_windows_changes_neither_scripts_nor_data(tmp_path):
    files = {
        "gradlew": b"a\n",
        "gradlew.bat": b"a\r\n",
        "tests/compat/data/release/slot/.target": b"a\r\nb\n",
        "jvm/engine/src/test/resources/slots/one": b"a\r\nb\n",
    }
    for name, content in files.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_bytes(content)
    shutil.copy(REPOSITORY / ".gitattributes", tmp_path)
    git = [shutil.which("git"), "-c", "core.autocrlf=true"]
    for words in ("init -q", "add .", "checkout-index -a --prefix=out/"):
        # In a commit hook, the environment names the project's own index.
        subprocess.run([*git, *words.split()], cwd=tmp_path, env={}, check=True)
    assert {name: (tmp_path / "out" / name).read_bytes() for name in files} == files
