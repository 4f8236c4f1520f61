using KvStore.Scripting;
using KvStore.Scripting.Sandbox;
using KvStore.Serving.Views;

namespace KvStore.Commands.Tests.Differential;

/// <summary>Owns the real Lua interpreters of some stores.</summary>
internal sealed class Interpreters : IDisposable
{
    private readonly List<LuaScripts> _all = [];

    public IScripts Create()
    {
        _all.Add(new(new ScriptSettings(), new TestTime(), seed: 7, static (_, _) => { }));
        return _all[^1];
    }

    public void Dispose() => _all.ForEach(static scripts => scripts.Dispose());
}
