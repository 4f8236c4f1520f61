namespace KvStore.Scripting.Tests;

public sealed class BlockCacheTests
{
    [Fact]
    public void Values_of_every_small_size_stay_intact_while_others_are_freed_and_reused()
    {
        const string script = """
            local kept = {}
            for i = 1, 20000 do
              local list = {}
              for j = 1, i % 12 do list[j] = i end
              local slot = i % 199
              local old = kept[slot]
              if old then
                assert(old.text == string.rep(string.char(65 + old.i % 26), old.i % 150))
                for j = 1, old.i % 12 do assert(old.list[j] == old.i) end
              end
              kept[slot] = {i = i, list = list, text = string.rep(string.char(65 + i % 26), i % 150)}
            end
            return 1
            """;
        using var scripts = Scripts.Create();
        using var store = Scripts.Store(scripts);
        store.Resp("EVAL", script, "0").ShouldBe(":1\r\n");
    }
}
