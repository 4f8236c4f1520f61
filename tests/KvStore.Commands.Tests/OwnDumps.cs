using System.Text;
using KvStore.Commands.Views.Modules;

namespace KvStore.Commands.Tests;

internal static class OwnDumps
{
    /// <summary>The members of a module's value as they are stored, in a payload.</summary>
    public static byte[] OwnDump(this TestStore store, string key)
    {
        var members = store.Replica.Data.Members(Encoding.Latin1.GetBytes(key), out _);
        return ModuleDump.PayloadOf(ModuleMembers.Of(members, ModuleMembers.KindOf(members))).ToArray();
    }
}
