# shellcheck shell=sh
# Judges whether suil could log in after the next boot. A test login cannot show that: it reaches an sshd that runs
# already, perhaps with earlier settings. Only a test that passed before the changes counts afterwards.

# shellcheck disable=SC2154 # of the session program and common/base.sh
boot_passed=$suil_folder/kept-boot
set +eu -f
read -r boot_client _ boot_address boot_port <<END
$suil_connection
END

# boot_record USER: saves which tests pass, once for each guard. USER is the login user of the next run.
boot_record() {
	[ -n "$boot_port" ] && [ ! -f "$boot_passed" ] || return 0
	{
		! boot_starts_sshd || echo unit
		! boot_configures_link || echo link
		boot_is_below_sshd && boot_admits "$suil_login" || return 0
		printf '%s\n' "user $suil_login"
		[ "$1" = "$suil_login" ] || ! boot_admits "$1" || printf '%s\n' "user $1"
	} >"$boot_passed"
}

# boot_check USER: answers why no login would work. The user of this session may be refused if USER is not.
boot_check() {
	local boot_user
	if grep -qsx unit "$boot_passed" && ! boot_starts_sshd; then
		suil_answer locked_out "text=no enabled unit would start the SSH server on port $boot_port at the next boot"
		return
	fi
	if grep -qsx link "$boot_passed" && ! boot_configures_link && [ -n "$boot_link" ]; then
		suil_answer locked_out "text=\`$boot_link\` would not get its address at the next boot, and suil connects through this interface"
		return
	fi
	for boot_user in "$1" "$suil_login"; do
		id -u "$boot_user" >/dev/null || continue
		! boot_admits "$boot_user" || return 0
		if [ -n "$boot_option" ] && grep -qsxF "user $boot_user" "$boot_passed"; then
			suil_answer locked_out "text=after its next start, sshd would refuse \`$boot_user\` on port $boot_port because of $boot_option"
			return
		fi
	done
}

# boot_choose_login USER: if USER exists and sshd would refuse the user of this session, answers whether it
# admits USER.
boot_choose_login() {
	[ -n "$boot_port" ] && boot_is_below_sshd && id -u "$1" >/dev/null && boot_refuses "$suil_login" || return 0
	if boot_refuses "$1"; then suil_answer admits_nobody; else suil_answer admits_usual_user; fi
}

# boot_refuses USER: true if it is certain that the files of sshd keep USER out.
boot_refuses() {
	if boot_admits "$1"; then ! boot_has_credentials "$1"; else [ -n "$boot_option" ]; fi
}

# boot_has_credentials USER: false if USER has no key, and the settings that boot_admits has read accept nothing else.
boot_has_credentials() {
	boot_has 'authorizedkeyscommand none' && boot_has 'trustedusercakeys none' &&
		boot_has 'authorizedkeysfile( \.ssh/authorized_keys2?)+' && home_of "$1" || return 0
	[ ! -s "$home/.ssh/authorized_keys" ] && [ ! -s "$home/.ssh/authorized_keys2" ] || return 0
	! boot_has '(gssapi|hostbased)authentication yes' || return 0
	boot_has '(password|kbdinteractive)authentication yes' &&
		{ [ "$(id -u "$1")" != 0 ] || boot_has 'permitrootlogin yes'; }
}

# boot_configures_link: true if a file of ifupdown, networkd, NetworkManager or netplan is meant for boot_link, the
# interface that has the address of this session.
boot_configures_link() {
	read -r _ boot_link boot_family boot_flags <<END
$(ip -o addr show to "${boot_address%\%*}")
END
	read -r boot_hardware <"/sys/class/net/$boot_link/address" || return 1
	! { boot_starts networking && boot_has_stanza; } || return 0
	for boot_pattern in $(boot_list_configured | tr -c '[:alnum:]_.*?:-' '\n' | sed 's/:$//; /:/y/ABCDEF/abcdef/'); do
		# shellcheck disable=SC2254 # a pattern
		case $boot_link in $boot_pattern) return 0 ;; esac
		[ "$boot_pattern" != "$boot_hardware" ] || return 0
	done
	return 1
}

# boot_starts SERVICE: without systemd, that is not known, and counts as true.
boot_starts() {
	! need systemctl || systemctl is-enabled -q -- "$1"
}

# boot_has_stanza: true if ifupdown starts boot_link or a link below it, and gives it the address of this session.
# The module `network` maps a link to the stanzas `suil-NAME`, and then only those count.
boot_has_stanza() (
	set +f
	case $boot_flags in *' dynamic '*) boot_methods='dhcp|auto' ;; *) boot_methods=static ;; esac
	# A lease without an end has no such flag, and BusyBox never sets it.
	for boot_file in /run/*dhc*."$boot_link".pid /run/dhcpcd/"$boot_link"[.-]*pid; do
		[ ! -e "$boot_file" ] || boot_methods=$boot_methods'|dhcp'
	done
	# IPv6 has several ways to write an address, so each one counts.
	[ "$boot_family" = inet ] || boot_methods='dhcp|auto|static'
	boot_print_sources /etc/network/interfaces '' |
		awk -v links=" $boot_link $(cd "/sys/class/net/$boot_link" && echo lower_* | sed 's/lower_//g') " \
			-v head="^$boot_family ($boot_methods)\$" -v address="$boot_address" '
			$1 ~ /^(auto|allow-auto|allow-hotplug)$/ { for (at = 2; at <= NF; at++) is_started[$at] = 1 }
			$1 == "iface" {
				link = name = $2
				has_stanza[name] = 1
				gsub(/^suil-|:.*/, "", link)
				if (!index(links, " " link " ")) name = ""
				if (($3 " " $4) ~ head && ($3 != "inet" || $4 != "static")) is_set[name] = 1
			}
			$1 == "address" || / a(ddr[a-z]*)? +(add|replace) / { gsub(/\//, " "); if (index($0 " ", " " address " ")) is_set[name] = 1 }
			END {
				for (name in is_started) if (((("suil-" name) in has_stanza) ? "suil-" name : name) in is_set) exit 0
				exit 1
			}'
)

# boot_print_sources FILE PARENTS: prints a file of ifupdown, and all that it reads.
boot_print_sources() (
	case "$2 " in *" $1 "*) return ;; esac
	cat "$1" && echo || return
	grep -E '^[[:blank:]]*source' "$1" | while read -r boot_keyword boot_pattern; do
		case $boot_pattern in /*) ;; *) boot_pattern=${1%/*}/$boot_pattern ;; esac
		[ "$boot_keyword" = source ] || boot_pattern=$boot_pattern/'*'
		for boot_file in $boot_pattern; do
			case $boot_keyword/${boot_file##*/} in source-*/*[!A-Za-z0-9_-]*) ;; *) boot_print_sources "$boot_file" "$2 $1" ;; esac
		done
	done
)

# Prints the names, patterns and hardware addresses in the files of the other three, among other words.
boot_list_configured() (
	set +f
	! boot_starts systemd-networkd || cat /etc/systemd/network/*.network |
		sed -nE 's/^(Name|(Permanent)?MACAddress)=//p; s/^(Type|Driver|Path)=.*/*/p'
	! boot_starts NetworkManager || cat /etc/NetworkManager/system-connections/* /etc/sysconfig/network-scripts/ifcfg-* |
		sed -nE 's/^(interface-name|mac-address|DEVICE|HWADDR)=//p'
	! need netplan || cat /etc/netplan/*.yaml | sed 's/#.*//; /^ *link:/d'
)

# boot_is_below_sshd: true if this session came through OpenSSH. Other servers do not read its files.
boot_is_below_sshd() {
	boot_process=$$
	while read -r boot_name <"/proc/$boot_process/comm"; do
		case $boot_name in sshd*) return 0 ;; esac
		boot_process=$(sed -n 's/^PPid:[[:blank:]]*//p' "/proc/$boot_process/status")
	done
	return 1
}

boot_starts_sshd() {
	for boot_unit in ssh sshd dropbear; do
		[ "$(systemctl is-enabled -- "$boot_unit.service")" != enabled ] || return 0
	done
	! boot_has_socket || return 0
	# shellcheck disable=SC2046 # names of units
	boot_serves $(systemctl list-dependencies --all --plain --full default.target | grep -oE '[^ ]*[^ @]\.(service|socket)$' | sort -u)
}

# boot_has_socket: true if systemd will listen in place of sshd.
boot_has_socket() {
	for boot_unit in ssh.socket sshd.socket; do
		[ "$(systemctl is-enabled -- "$boot_unit")" = enabled ] && boot_serves "$boot_unit" && return 0
	done
	return 1
}

# boot_serves UNIT…: true if one of them runs an SSH server, or listens on the port of this session.
boot_serves() {
	systemctl show -p ExecStart -p Listen -- "$@" | grep -qE "^ExecStart=.*bin/(sshd|dropbear) |^Listen.*:$boot_port( |\$)"
}

# boot_admits USER: true if the files of sshd let USER in. Otherwise boot_option is the reason, or empty if it is unknown.
boot_admits() {
	boot_option='' boot_login="user=$1,host=$boot_client,addr=$boot_client,laddr=$boot_address,lport=$boot_port"
	boot_settings=$(sshd -T -C "$boot_login" </dev/null) || return 1
	# The name of a group may contain spaces. BusyBox has no -z.
	boot_groups=$({ id -Gnz "$1" || id -Gn "$1" | tr ' ' '\n'; } | tr '\0' '\n')
	if boot_lists denyusers "$1"; then
		boot_option=DenyUsers
	elif boot_has 'allowusers .*' && ! boot_lists allowusers "$1"; then
		boot_option=AllowUsers
	elif boot_lists denygroups "$boot_groups"; then
		boot_option=DenyGroups
	elif boot_has 'allowgroups .*' && ! boot_lists allowgroups "$boot_groups"; then
		boot_option=AllowGroups
	elif boot_has 'permitrootlogin (no|forced-commands-only)' && [ "$(id -u "$1")" = 0 ]; then
		boot_option=PermitRootLogin
	elif boot_has 'pubkeyauthentication no' && boot_needs_key "$1"; then
		boot_option=PubkeyAuthentication
	elif boot_has 'forcecommand (internal-sftp.*|[^ ]*/(nologin|false))'; then
		boot_option=ForceCommand
	elif ! boot_has "listenaddress \[?(0\.0\.0\.0|::|$boot_address)]?:$boot_port( .*)?" && ! boot_has_socket; then
		boot_option='Port or ListenAddress'
	fi
	[ -z "$boot_option" ]
}

# boot_has REGEX: true if it matches a whole line of the settings.
boot_has() {
	printf '%s\n' "$boot_settings" | grep -qixE "$1"
}

# boot_needs_key USER: true if USER has keys, or sshd accepts nothing else.
boot_needs_key() {
	! boot_has '(password|kbdinteractive|gssapi|hostbased)authentication yes' ||
		{ home_of "$1" && [ -s "$home/.ssh/authorized_keys" ]; }
}

# boot_lists OPTION NAMES: true if a pattern of OPTION matches one of NAMES, which has one name per line.
boot_lists() (
	IFS=$fact_newline
	for boot_pattern in $(boot_read_values "$1"); do
		case "$1 $boot_pattern" in
		allowusers*@* | denyusers*@*)
			boot_is_client "$1" "${boot_pattern##*@}" || continue
			boot_pattern=${boot_pattern%@*}
			;;
		esac
		for boot_name in $2; do
			# shellcheck disable=SC2254 # a pattern
			case $boot_name in "$boot_pattern" | $boot_pattern) exit 0 ;; esac
		done
	done
	exit 1
)

boot_read_values() {
	printf '%s\n' "$boot_settings" | grep -i "^$1 " | cut -d ' ' -f 2-
}

# boot_is_client OPTION HOSTS: asks sshd whether HOSTS match the address of suil. In doubt, the answer lets suil in.
boot_is_client() {
	if boot_has 'usedns no' &&
		boot_answer=$(printf 'Match Address %s\nBanner /matched\n' "$2" | sshd -T -f /dev/stdin -C "$boot_login"); then
		case $boot_answer in *' /matched'*) return 0 ;; *) return 1 ;; esac
	fi
	[ "$1" = allowusers ]
}
