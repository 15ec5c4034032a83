# Installs /run/package, serves as its unit would, upgrades it and removes it.
api=$1 admin=$2 install=$3 remove=$4 zsh=$5
unit=/usr/lib/systemd/system/queues.service
setting() { sed -n "s/^$1=//p" $unit; }
set -f

$install /run/package
systemd-analyze verify --man=no $unit
gzip -t /usr/share/man/man1/queues.1.gz
ls /usr/share/{bash-completion/completions/queues,fish/vendor_completions.d/queues.fish,"zsh/$zsh/_queues"}

# systemd would make the folder.
install -d -o "$(setting User)" -m 700 /var/lib/queues
systemd-socket-activate -l "$api" -l "$admin" --fdname=queues.socket -E "$(setting Environment)" \
	setpriv --reuid="$(setting User)" --regid="$(setting User)" --clear-groups $(setting ExecStart) &
call() { curl -sSf --noproxy '*' --retry 30 --retry-connrefused "http://$api$1"; }
call '/?Action=CreateQueue&QueueName=jobs'
call '/000000000000/jobs?Action=SendMessage&MessageBody=hello'
call '/000000000000/jobs?Action=ReceiveMessage'
kill $!
wait $!

# From here on systemd seems to run. An upgrade restarts the server, and only a removal stops it.
mkdir -p /run/systemd/system
printf '#!/bin/sh\necho "$*" >>/run/calls\n' >/run/systemctl
install /run/systemctl "$(command -v systemctl)"
$install /run/package
grep 'try-restart queues.service' /run/calls
if grep disable /run/calls; then exit 1; fi
$remove queues
grep 'disable --now queues.socket queues.service' /run/calls
test ! -e /usr/bin/queues
test -e /var/lib/queues/queues.db
