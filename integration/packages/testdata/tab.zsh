# Usage: zsh tab.zsh SHELL SETUP LINE...
# Types each line and a Tab into a shell on a terminal, and prints what the line became.
zmodload zsh/zpty
zpty shell $1
zpty -w shell "$2; echo ready''!"
zpty -r shell screen '*ready!*'
shift 2
for line; do
	zpty -w shell "$line"$'\t\C-aecho \C-e >>lines; echo done""!'
	zpty -r shell screen '*done!*'
done
zpty -d shell
cat lines
