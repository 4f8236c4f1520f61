using KvStore.Core.Replication.Context;

namespace KvStore.Commands.Tests.Scripts;

/// <summary>
/// What a script may call, whatever language it is in. The language of these is <see cref="TestScripts"/>.
/// </summary>
public sealed class ScriptCallerTests
{
    [Fact]
    public void A_script_writes_and_reads_as_its_client_would()
    {
        using var store = new TestStore();
        store.Resp("EVAL", "SET $1 $2\nGET $1", "1", "k", "v").ShouldBe("+$1  v\r\n");
        store.Resp("GET", "k").ShouldBe("$1\r\nv\r\n");
    }

    [Fact]
    public void It_changes_nothing_of_the_connection()
    {
        using var store = new TestStore();
        store.Resp("EVAL", "SELECT 0\nCLIENT SETNAME x", "0")
            .ShouldBe("+-ERR This Redis command is not allowed from script\r\n");
        store.Session.Name.ShouldBe("");
        store.Session.LastCommand.ShouldBe("eval");
    }

    [Fact]
    public void It_may_do_what_its_client_may()
    {
        using var store = new TestStore();
        store.Resp("ACL", "SETUSER", "alice", "on", "nopass", "~a*", "+@all", "-set").ShouldBe("+OK\r\n");
        store.Resp("AUTH", "alice", "x").ShouldBe("+OK\r\n");
        store.Resp("EVAL", "SET a v", "0")
            .ShouldBe("+-ERR ACL failure in script: User alice has no permissions to run the 'set' command\r\n");
        store.Resp("EVAL", "GET b", "0").ShouldBe("+-ERR ACL failure in script: No permissions to access a key\r\n");
    }

    [Fact]
    public void Without_room_a_script_is_refused_its_first_write_and_no_later_one()
    {
        using var store = new TestStore(settings: new ReplicaSettings { MemoryLimitBytes = 1 << 20 });
        store.Resp("SET", "k", "v");
        for (var i = 0; store.Resp("SET", $"fill{i}", new string('x', 50_000)) == "+OK\r\n"; i++)
        {
        }
        store.Resp("EVAL", "GET k", "0").ShouldBe("+$1  v\r\n");
        store.Resp("EVAL", "SET new v", "0").ShouldBe("+-OOM command not allowed when used memory > 'maxmemory'.\r\n");
        store.Resp("EVAL", "DEL k\nSET new v", "0").ShouldBe("++OK\r\n");
        store.Resp("EVAL", "#Declared\nGET k", "0").ShouldStartWith("-OOM allow-oom flag is not set on the script");
        store.Resp("EVAL", "#Declared, AllowOom\nSET other v", "0").ShouldBe("++OK\r\n");
        store.Resp("EVAL", "#Declared, NoWrites\nGET new", "0").ShouldBe("+$1  v\r\n");
    }

    [Fact]
    public void While_nothing_may_be_written_a_script_reads()
    {
        using var store = new TestStore();
        store.ServerInfo.WriteRefusal = "MISCONF no disk";
        store.Resp("EVAL", "EXISTS k", "0").ShouldBe("+:0\r\n");
        store.Resp("EVAL", "SET k v", "0").ShouldBe("+-MISCONF no disk\r\n");
        store.Resp("EVAL", "#Declared\nEXISTS k", "0").ShouldBe("-MISCONF no disk\r\n");
        store.ServerInfo.Loading = true;
        store.Resp("EVAL", "EXISTS k", "0").ShouldStartWith("-LOADING");
    }

    [Fact]
    public void The_limits_of_requests_hold_for_what_a_script_puts_together()
    {
        using var store = new TestStore(new() { MaxKeyBytes = 10, MaxValueBytes = 100 });
        store.Resp("EVAL", "DEL $1", "0", "longer than ten")
            .ShouldBe("+-ERR key of 15 bytes exceeds kv.limits.key (10 bytes)\r\n");
        store.Resp("EVAL", "SET k $1$1", "0", "x").ShouldBe("++OK\r\n");
    }

    [Fact]
    public void Scripts_that_write_are_told_from_those_that_do_not()
    {
        StoreCommands.Table.Find("eval"u8)!.MayWrite.ShouldBeTrue();
        StoreCommands.Table.Find("EVAL_RO"u8)!.MayWrite.ShouldBeFalse();
        StoreCommands.Table.Find("eval\u007fro"u8).ShouldBeNull();
    }
}
