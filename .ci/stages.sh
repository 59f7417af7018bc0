# What `run` and `release` share: scratch environments, wheels, and a timed sequence of stages.
# Each function that installs something does so once, so that any stage can run alone.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
unset SWARM_COMPILED SWARM_SEED_OFFSET PYTHONPATH PYTHONDONTWRITEBYTECODE
export CI=true SWARM_CI=1  # see test/conftest.py
export ROS_AUTOMATIC_DISCOVERY_RANGE=LOCALHOST
clone=$PWD
python=$(command -v "python$(cat .python-version)" || command -v python3)
work=$(mktemp -d)
declare -A background  # process of each command that `begin` has started
trap 'wait; rm -rf "$work"' EXIT

# Run the stages named, which are the functions stage_NAME, and print the time of each.
run_stages() {
    local stage began times=()
    for stage; do
        declare -F "stage_$stage" >/dev/null || { echo "there is no stage '$stage'; choose from: $STAGES" >&2; exit 2; }
    done
    for stage; do
        echo "== $stage =="
        began=$SECONDS
        "stage_$stage"
        times+=("$(duration "$stage" $((SECONDS - began)))")
        echo "== ${times[-1]} =="
    done
    printf '%s\n' "== all passed ==" "${times[@]}" "$(duration total $SECONDS)"
}

duration() { printf '%-12s %3d min %02d s' "$1" $(($2 / 60)) $(($2 % 60)); }

copy_clone() {
    [ ! -d "$work/$1" ] || return 0
    mkdir "$work/$1"
    git -C "$clone" ls-files -z | tar -c -C "$clone" --null -T - | tar -x -C "$work/$1"
}

# The venv `kilted` has the system's Python, as a robot does. Debian 12's is the oldest supported, and has PyBullet wheels.
python_of() { if [ "$1" = kilted ]; then echo /usr/bin/python3; else echo "$python"; fi; }

new_venv() { "$(python_of "$1")" -m venv "$work/$1"; }

install_into() { "$work/$1/bin/pip" install -qq --no-compile "${@:2}"; }

need_programs() {
    local as_root=(env DEBIAN_FRONTEND=noninteractive)
    local packages=(spin chromium colcon python3-colcon-ros python3-colcon-recursive-crawl python3-venv python3-dev)
    ! dpkg -s "${packages[@]}" &>/dev/null || return 0
    [ "$(id -u)" = 0 ] || as_root=(sudo -n "${as_root[@]}")
    "${as_root[@]}" apt-get update -qq
    "${as_root[@]}" apt-get install -qq -y --no-install-recommends "${packages[@]}" >/dev/null
}

# Begin a command in the background, once. `await` does the same, and waits for its result.
begin() {
    [ -z "${background[$*]-}" ] || return 0
    "$@" &
    background[$*]=$!
}

await() {
    begin "$@"
    wait "${background[$*]}"
}

# Leave the processor to the tests, if they run meanwhile. Only for a command in the background.
yield_processor() { renice -n 19 -p $BASHPID >/dev/null; }

# Make $work/BUILD-wheel, where the build is `default` or `full`; or $work/BUILD-VENV-wheel for the Python of that venv.
build_wheel() {
    local name=$1${2:+-$2} builder=${2:+$work/$2/bin/python}
    copy_clone "$name-source"
    SWARM_COMPILED=$1 "${builder:-$python}" -m pip wheel -q --no-deps -w "$work/$name-wheel" "$work/$name-source"
}

# Install a build into a venv. A wheel is built even if compilation fails; `swarm --version` then gives the reason.
install_wheel() {
    local version own=
    [ "$(python_of "$1")" = "$python" ] || own=$1
    await build_wheel "$2" $own
    install_into "$1" --force-reinstall --no-deps "$work/$2${own:+-$own}-wheel"/*.whl
    version=$("$work/$1/bin/swarm" --version)
    echo "$1: $version"
    [[ $version == *"compiled, $2 build"* ]]
}

# Run make in the venv `jazzy`. The first call installs the dependencies with PyBullet, and the package without compiling it.
make_in() {
    copy_clone uncompiled
    local settings=(--no-print-directory VENV="$work/jazzy" PACKAGE="$work/uncompiled")
    [ -d "$work/jazzy" ] || SWARM_COMPILED=0 make -C "$clone" "${settings[@]}" install
    make -C "$1" "${settings[@]}" "${@:2}"
}

# Make $work/VENV-tests, a copy of the clone whose package folder is a link to a build installed in that venv. The source
# tree then cannot shadow the installation, even in a process that has the copy as its working directory.
need_installation() {
    local tests=$work/$1-tests
    [ ! -d "$tests" ] || return 0
    [ "$1" != jazzy ] || make_in "$clone" install
    install_wheel "$1" "$2"
    copy_clone "$1-tests"
    rm -r "$tests/swarm_consensus"
    ln -s "$work/$1"/lib/python*/site-packages/swarm_consensus "$tests/swarm_consensus"
}

# Install ROS 2 Kilted, the package's dependencies with the extras in $1, and further packages.
prepare_kilted() {
    yield_processor
    copy_clone kilted-source
    new_venv kilted
    SWARM_COMPILED=0 install_into kilted -r "$clone/constraints/kilted.txt" "$work/kilted-source[$1]" "${@:2}"
}
