namespace KvStore.Scripting.Tests;

public sealed class ErrorCodeTests
{
    [Fact]
    public void Statistics_keep_only_letters_digits_and_underscores_of_an_error_code()
    {
        using var scripts = Scripts.Create();
        using var store = Scripts.Store(scripts);
        store.Resp("EVAL", @"return {err = '\27[2J:\155 x'}", "0").ShouldBe("-\e[2J:\x9b x\r\n");
        store.Send("INFO errorstats\n").ShouldBe("# Errorstats\nerrorstat___2J__:count=1\n\n");
        store.Executor.Figures().Errors.ShouldHaveSingleItem().Code.ShouldBe("__2J__");
    }
}
