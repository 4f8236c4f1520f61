using KvStore.Backup;
using KvStore.Hosting.Web.Api;

namespace KvStore.Host.Tests.Web.Api;

public sealed class HeadroomTests
{
    [Fact]
    public void A_restore_is_stopped_once_it_has_taken_more_than_half_of_what_was_free()
    {
        var freeBytes = 100L;
        var room = new Headroom("memory", () => freeBytes);

        freeBytes = 50;
        Should.NotThrow(room.Check);
        freeBytes = 49;
        Should.Throw<BackupException>(room.Check).Message.ShouldContain("too little free memory");
    }
}
