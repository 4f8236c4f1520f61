namespace KvStore.Commands.Tests.Users;

/// <summary>What redis-server 7.4 answered, byte for byte, without the flag sanitize-payload.</summary>
public sealed class AclRedisTests
{
    [Fact]
    public void ACL() => new CommandScript().Run(
        """
        > ACL
        -ERR wrong number of arguments for 'acl' command\r\n
        > ACL FOO
        -ERR unknown subcommand 'FOO'. Try ACL HELP.\r\n
        > ACL WHOAMI
        $7\r\ndefault\r\n
        > ACL LIST
        *1\r\n$34\r\nuser default on nopass ~* &* +@all\r\n
        > ACL USERS
        *1\r\n$7\r\ndefault\r\n
        > ACL GETUSER default
        *12\r\n$5\r\nflags\r\n*2\r\n$2\r\non\r\n$6\r\nnopass\r\n$9\r\npasswords\r\n*0\r\n$8\r\ncommands\r\n$5\r\n
        +@all\r\n$4\r\nkeys\r\n$2\r\n~*\r\n$8\r\nchannels\r\n$2\r\n&*\r\n$9\r\nselectors\r\n*0\r\n
        > ACL GETUSER x
        $-1\r\n
        > ACL GETUSER
        -ERR wrong number of arguments for 'acl|getuser' command\r\n
        > ACL CAT
        *29\r\n$8\r\nkeyspace\r\n$4\r\nread\r\n$5\r\nwrite\r\n$3\r\nset\r\n$9\r\nsortedset\r\n$4\r\nlist\r\n$4\r\n
        hash\r\n$6\r\nstring\r\n$6\r\nbitmap\r\n$11\r\nhyperloglog\r\n$3\r\ngeo\r\n$6\r\nstream\r\n$6\r\npubsub\r\n
        $5\r\nadmin\r\n$4\r\nfast\r\n$4\r\nslow\r\n$8\r\nblocking\r\n$9\r\ndangerous\r\n$10\r\nconnection\r\n$11\r\n
        transaction\r\n$9\r\nscripting\r\n$4\r\njson\r\n$6\r\nsearch\r\n$5\r\nbloom\r\n$6\r\ncuckoo\r\n$3\r\n
        cms\r\n$4\r\ntopk\r\n$7\r\ntdigest\r\n$10\r\ntimeseries\r\n
        > ACL CAT foo
        -ERR Unknown category 'foo'\r\n
        > ACL CAT a b
        -ERR unknown subcommand or wrong number of arguments for 'CAT'. Try ACL HELP.\r\n
        > ACL LOG
        *0\r\n
        > ACL LOG RESET
        +OK\r\n
        > ACL LOG 5
        *0\r\n
        > ACL LOG x
        -ERR value is not an integer or out of range\r\n
        > ACL LOG 1 2
        -ERR unknown subcommand or wrong number of arguments for 'LOG'. Try ACL HELP.\r\n
        """);

    [Fact]
    public void A_user_who_may_do_some() => new CommandScript().Run(
        """
        > ACL SETUSER alice
        +OK\r\n
        > ACL GETUSER alice
        *12\r\n$5\r\nflags\r\n*1\r\n$3\r\noff\r\n$9\r\npasswords\r\n*0\r\n$8\r\ncommands\r\n$5\r\n-@all\r\n$4\r\nkey
          s\r\n$0\r\n\r\n$8\r\nchannels\r\n$0\r\n\r\n$9\r\nselectors\r\n*0\r\n
        > ACL SETUSER alice on nopass ~app:* %R~ro:* %W~wo:* &chan:* +@read +set +acl|whoami +publish
           +psubscribe +eval +multi +exec +discard
        +OK\r\n
        > AUTH alice
        -ERR AUTH <password> called without any password configured for the default user. Are you sure your configur
          ation is correct?\r\n
        > AUTH alice x
        +OK\r\n
        > ACL WHOAMI
        $5\r\nalice\r\n
        > GET app:1
        $-1\r\n
        > SET app:1 v
        +OK\r\n
        > SET app:1 w GET
        $1\r\nv\r\n
        > SET ro:1 x
        -NOPERM No permissions to access a key\r\n
        > SET wo:1 x
        +OK\r\n
        > SET wo:1 x GET
        -NOPERM No permissions to access a key\r\n
        > GET wo:1
        -NOPERM No permissions to access a key\r\n
        > STRLEN other
        -NOPERM No permissions to access a key\r\n
        > MGET app:1 other
        -NOPERM No permissions to access a key\r\n
        > APPEND app:1 x
        -NOPERM User alice has no permissions to run the 'append' command\r\n
        > CLIENT LIST
        -NOPERM User alice has no permissions to run the 'client|list' command\r\n
        > CONFIG
        -ERR wrong number of arguments for 'config' command\r\n
        > STRLEN
        -ERR wrong number of arguments for 'strlen' command\r\n
        > PUBLISH chan:1 x
        :0\r\n
        > PUBLISH x x
        -NOPERM No permissions to access a channel\r\n
        > PSUBSCRIBE *
        -NOPERM No permissions to access a channel\r\n
        > EVAL "return 1" 1 other
        -NOPERM No permissions to access a key\r\n
        > ACL LIST
        -NOPERM User alice has no permissions to run the 'acl|list' command\r\n
        > MULTI
        +OK\r\n
        > STRLEN other
        -NOPERM No permissions to access a key\r\n
        > EXEC
        -EXECABORT Transaction discarded because of previous errors.\r\n
        > DISCARD
        -ERR DISCARD without MULTI\r\n
        > RESET
        +RESET\r\n
        > ACL WHOAMI
        $7\r\ndefault\r\n
        """);

    [Fact]
    public void SETUSER() => new CommandScript().Run(
        """
        > ACL SETUSER alice foo
        -ERR Error in ACL SETUSER modifier 'foo': Syntax error\r\n
        > ACL SETUSER alice +foo
        -ERR Error in ACL SETUSER modifier '+foo': Unknown command or category name in ACL\r\n
        > ACL SETUSER alice +@foo
        -ERR Error in ACL SETUSER modifier '+@foo': Unknown command or category name in ACL\r\n
        > ACL SETUSER alice +client|foo
        -ERR Error in ACL SETUSER modifier '+client|foo': Unknown command or category name in ACL\r\n
        > ACL SETUSER alice ~* ~a
        -ERR Error in ACL SETUSER modifier '~a': Adding a pattern after the * pattern (or the 'allkeys' flag) is not
           valid and does not have any effect. Try 'resetkeys' to start with an empty list of patterns\r\n
        > ACL SETUSER alice &* &a
        -ERR Error in ACL SETUSER modifier '&a': Adding a pattern after the * pattern (or the 'allchannels' flag) is
           not valid and does not have any effect. Try 'resetchannels' to start with an empty list of channels\r\n
        > ACL SETUSER alice %X~a
        -ERR Error in ACL SETUSER modifier '%X~a': Syntax error\r\n
        > ACL SETUSER alice <nope
        -ERR Error in ACL SETUSER modifier '<nope': The password you are trying to remove from the user does not exi
          st\r\n
        > ACL SETUSER "a b" on
        -ERR Usernames can't contain spaces or null characters\r\n
        > ACL GETUSER alice
        $-1\r\n
        > ACL SETUSER alice +@all -@dangerous +config|get ~a* %R~b resetchannels &c
        +OK\r\n
        > ACL LIST
        *2\r\n$70\r\nuser alice off ~a* %R~b resetchannels &c +@all -@dangerous +config|get\r\n$34\r\nuser default o
          n nopass ~* &* +@all\r\n
        """);

    [Fact]
    public void DRYRUN_GENPASS_and_DELUSER() => new CommandScript().Run(
        """
        > ACL SETUSER alice +@all -@dangerous +config|get ~a* %R~b resetchannels &c
        +OK\r\n
        > ACL DRYRUN alice get x
        $51\r\nUser alice has no permissions to access the 'x' key\r\n
        > ACL DRYRUN alice foo x
        -ERR Command 'foo' not found\r\n
        > ACL DRYRUN alice get
        -ERR wrong number of arguments for 'get' command\r\n
        > ACL DRYRUN nobody get x
        -ERR User 'nobody' not found\r\n
        > ACL DRYRUN alice get a
        +OK\r\n
        > ACL DRYRUN alice set b c
        $51\r\nUser alice has no permissions to access the 'b' key\r\n
        > ACL DRYRUN alice keys *
        $55\r\nUser alice has no permissions to run the 'keys' command\r\n
        > ACL DRYRUN alice publish x y
        $55\r\nUser alice has no permissions to access the 'x' channel\r\n
        > ACL GENPASS 0
        -ERR ACL GENPASS argument must be the number of bits for the output password, a positive number up to 4096\r
          \n
        > ACL GENPASS 5000
        -ERR ACL GENPASS argument must be the number of bits for the output password, a positive number up to 4096\r
          \n
        > ACL GENPASS x
        -ERR value is not an integer or out of range\r\n
        > ACL DELUSER default
        -ERR The 'default' user cannot be removed\r\n
        > ACL DELUSER alice nobody
        :1\r\n
        > ACL USERS
        *1\r\n$7\r\ndefault\r\n
        > ACL SETUSER
        -ERR wrong number of arguments for 'acl|setuser' command\r\n
        > ACL DELUSER
        -ERR wrong number of arguments for 'acl|deluser' command\r\n
        > ACL DRYRUN x
        -ERR wrong number of arguments for 'acl|dryrun' command\r\n
        > AUTH x
        -ERR AUTH <password> called without any password configured for the default user. Are you sure your configur
          ation is correct?\r\n
        > AUTH nobody x
        -WRONGPASS invalid username-password pair or user is disabled.\r\n
        > AUTH a b c
        -ERR syntax error\r\n
        > HELLO 2 AUTH nobody x
        -WRONGPASS invalid username-password pair or user is disabled.\r\n
        """);

    [Fact]
    public void Selectors_allow_what_stands_in_one_of_them() => new CommandScript().Run(
        """
        > ACL SETUSER alice on nopass ~a* +@read "(+SET" "~b*)" "(&ch* +publish)"
        +OK\r\n
        > ACL LIST
        *2\r\n$118\r\nuser alice on nopass ~a* resetchannels -@all +@read (~b* resetchannels -@all +set) (resetchan
          nels &ch* -@all +publish)\r\n$34\r\nuser default on nopass ~* &* +@all\r\n
        > ACL DRYRUN alice set b1 x
        +OK\r\n
        > ACL DRYRUN alice set a1 x
        $52\r\nUser alice has no permissions to access the 'a1' key\r\n
        > ACL DRYRUN alice get b1
        $52\r\nUser alice has no permissions to access the 'b1' key\r\n
        > ACL DRYRUN alice publish x x
        $55\r\nUser alice has no permissions to access the 'x' channel\r\n
        > ACL DRYRUN alice publish ch x
        +OK\r\n
        > ACL SETUSER alice (+get
        -ERR Unmatched parenthesis in acl selector starting at '(+get'.\r\n
        > ACL SETUSER alice "(on +get)"
        -ERR Error in ACL SETUSER modifier '(on +get)': Syntax error\r\n
        > ACL SETUSER alice (+nothing)
        -ERR Error in ACL SETUSER modifier '(+nothing)': Unknown command or category name in ACL\r\n
        > ACL SETUSER alice clearselectors
        +OK\r\n
        > ACL DRYRUN alice set b1 x
        $54\r\nUser alice has no permissions to run the 'set' command\r\n
        """);

    [Fact]
    public void Who_has_to_log_in() => new CommandScript().Run(
        """
        > ACL SETUSER default resetpass
        +OK\r\n
        > PING
        +PONG\r\n
        > RESET
        +RESET\r\n
        > PING
        -NOAUTH Authentication required.\r\n
        > GET
        -ERR wrong number of arguments for 'get' command\r\n
        > GET x
        -NOAUTH Authentication required.\r\n
        > FOO
        -ERR unknown command 'FOO', with args beginning with: \r\n
        > MULTI
        -NOAUTH Authentication required.\r\n
        > EXEC
        -EXECABORT Transaction discarded because of: NOAUTH Authentication required.\r\n
        > HELLO
        -NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> AUTH <user> <pas
        s> option can be used to authenticate the client and select the RESP protocol version at the same time\r\n
        > HELLO 9
        -NOPROTO unsupported protocol version\r\n
        > AUTH x
        -WRONGPASS invalid username-password pair or user is disabled.\r\n
        > QUIT
        +OK\r\n
        """);
}
