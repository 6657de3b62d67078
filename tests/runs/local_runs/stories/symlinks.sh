# shellcheck shell=sh disable=SC2154
commit v1
mkdir home empty && echo CANARY >secret && ln -s ../empty home/link && ln -s ../secret home/.app.archive && chown -hR nobody home
ln -s home/link of-root
for path in home/link home/link/new/deep of-root; do
    refused "checkout('@/$path', repo = '@/repo')" 'the symlink @/home/link is not followed'
    refused "python_environment('@/$path', owner = 'nobody')" 'the symlink @/home/link is not followed'
done
refused "archive('@/home/app', $(pack 1))" '@/home/.app.archive is not a regular file'
ln -s home/.app.archive file-of-root
refused 'file("@/file-of-root", content = "x")' 'the symlink @/home/.app.archive is not followed'
rmdir empty
